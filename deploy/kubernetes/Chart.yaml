apiVersion: v2
name: belfry
description: Event subscriptions and webhook delivery
type: application
# "make generate" copies both from cmd/belfry/VERSION. appVersion is the image's default tag.
version: 0.6.0-dev
appVersion: 0.6.0-dev
home: https://example.com/belfry
kubeVersion: ">=1.27.0-0"
