package node

import "testing"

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
