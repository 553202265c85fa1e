apiVersion: v2
name: belfry
description: Event subscriptions and webhook delivery
type: application
version: 0.2.0
appVersion: dev # the image's tag, unless image.tag says another
home: https://example.com/belfry
kubeVersion: ">=1.27.0-0"
