package e2e

import (
	"testing"
)

// Libraries sort the fields of examples and schemas, and respell their numbers.
func TestApply_channelThroughAnotherLibrary(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.apply(`channels: [{name: BILLING, events: [{name: paid, example: {z: 1.0, a: 1e3}, schema: {type: object, required: [z]}}]}]`, 0)
	s.apply(`channels: [{name: BILLING, events: [{name: paid, example: {a: 1000, z: 1}, schema: {required: [z], type: object}}]}]`, 0, "no differences")
	s.apply(`channels: [{name: BILLING, events: [{name: paid, example: {a: 1000, z: 2}, schema: {required: [z], type: object}}]}]`, 0, "changed: paid")
	s.write("channel.json", s.run("get channel BILLING --output json", 0))
	s.run("api PATCH /catalogue/1/channels/BILLING --file ~/channel.json", 0)
	s.run("api PATCH /catalogue/1/channels/SMS --file ~/channel.json", 1, "cannot be renamed")
}

// What get shows to people changes nothing when it is sent back.
func TestGet_sentBack(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	const file = `securitySettings:
- {authId: h, type: HMAC, credentials: {algorithm: HMAC_SHA_256, secretKey: the-new-secret-key, previousSecretKey: the-old-secret-key, previousSecretKeyValidUntil: "2999-01-01T00:00:00.123Z"}}
profiles: [{profileId: p, delivery: PULL, headers: {X-SentAt: "5"}}]`
	s.apply(file, 0)
	for _, object := range []string{"security h", "profile p"} {
		s.write("got.yaml", s.run("get "+object, 0))
		s.run("update "+object+" --file ~/got.yaml", 0)
	}
	s.apply(file, 0, "no differences")
}
