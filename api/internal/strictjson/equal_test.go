package strictjson

import "testing"

func TestEqual(t *testing.T) {
	t.Parallel()
	for pair, want := range map[[2]string]bool{
		{`{"b":"é/😀","a":null}`, `{"a": null, "b": "\u00e9\/\ud83d\ude00"}`}: true,
		{`[1.0,1e3,0.0000001,0.0]`, `[1,1000,1.0e-07,0]`}:                    true,
		{`9007199254740993`, `9007199254740992`}:                             false,
		{`1e999`, `1e998`}:                                                   false,
		{`10`, `1`}:                                                          false,
		{`1`, `"1"`}:                                                         false,
		{`[1,2]`, `[2,1]`}:                                                   false,
		{`{"a":null}`, `{"b":null}`}:                                         false,
		{`null`, `[]`}:                                                       false,
		{``, `{}`}:                                                           false,
	} {
		if Equal([]byte(pair[0]), []byte(pair[1])) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}
