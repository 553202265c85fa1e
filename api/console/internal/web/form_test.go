package web

import (
	"errors"
	"net/http"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// Errors of the API find their field, whatever form their path has.
func TestForm_invalid(t *testing.T) {
	t.Parallel()
	fields := []string{"webhook.notifyUrl", "scopes", "events", "headers"}
	for _, row := range []struct{ path, field string }{
		{"webhook.notifyUrl", "webhook.notifyUrl"},
		{"/webhook/notifyUrl", "webhook.notifyUrl"},
		{"/scopes/0", "scopes"},
		{"events[3].event", "events"},
		{"headers.X-A", "headers"},
		{"webhook", ""},
		{"/retry/schedule/2", ""},
	} {
		v := &Visit{screen: &Screen{}}
		f := NewForm()
		a, err := v.Invalid(nil, f, &model.Error{Code: model.CodeInvalid, Message: "m", Fields: []model.FieldError{{Field: row.path, Message: "is wrong"}}}, fields...)
		if err != nil || a.Status != http.StatusUnprocessableEntity {
			t.Fatalf("%s: %v, %v", row.path, a, err)
		}
		if row.field == "" {
			if len(f.Others) != 1 || len(f.FieldsInError()) != 0 || !f.Failed() {
				t.Errorf("%s: others %v", row.path, f.Others)
			}
			continue
		}
		if got := f.Errors(row.field); !slices.Equal(got, []string{"Is wrong"}) {
			t.Errorf("%s is at %v", row.path, f.FieldsInError())
		}
	}
}

func TestForm_invalid_other(t *testing.T) {
	t.Parallel()
	v := &Visit{screen: &Screen{}}
	if _, err := v.Invalid(nil, NewForm(), errors.New("x")); err == nil {
		t.Error("an error of ours became one of the form")
	}
	if _, err := v.Invalid(nil, NewForm(), model.Errorf(model.CodeUnauthorized, "x")); err == nil {
		t.Error("the end of a session became an error of the form")
	}
	f := NewForm()
	if a, err := v.Invalid(nil, f, model.Errorf(model.CodeInUse, "still used")); err != nil || a.Status != http.StatusConflict || f.Problem != "Still used" {
		t.Errorf("%v, %v, %q", a, err, f.Problem)
	}
}

func TestMemberPath(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{"/a/b/2/c": "a.b[2].c", "/0": "0", "/a/0/1": "a[0][1]", "a.b[2]": "a.b[2]", "/a~1b/x~0y": "a/b.x~y", "": ""} {
		if got := MemberPath(in); got != want {
			t.Errorf("memberPath(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestAt(t *testing.T) {
	t.Parallel()
	if got := At("/a/{}/b/{}", "x/y", "?"); got != "/console/a/x%2Fy/b/%3F" {
		t.Errorf("at = %s", got)
	}
}

// INV console-no-redirect-out.
func TestSignIn_next(t *testing.T) {
	t.Parallel()
	for _, next := range []string{"", "https://evil.example/", "//evil.example", "/docs", "/console", "/console/sign-in?next=x", "/console\\evil", "/console/\r\nX: y", "/consolex"} {
		if got := LocalPath(next); got != "/console/" {
			t.Errorf("localPath(%q) = %q", next, got)
		}
	}
	if got := LocalPath("/console/profiles?q=a"); got != "/console/profiles?q=a" {
		t.Errorf("a page of the console became %q", got)
	}
}
