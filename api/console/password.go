package console

import (
	"example.com/belfry/fsm/model"
)

func passwordScreens() []screen {
	return []screen{{path: "/password", only: operators, file: "password.html", title: "Change password", form: true, get: askOwnPassword, post: changeOwnPassword}}
}

// ownPassword is the form in which users change their own password. Name is empty
// for who is signed in by an API key, which has none.
type ownPassword struct {
	Form *form
	Name string
}

func askOwnPassword(v *visit) (*answer, error) {
	return v.show(ownPassword{v.blank(), v.caller.Username}), nil
}

func changeOwnPassword(v *visit) (*answer, error) {
	f := v.form()
	present, password, again := f.Value("present"), f.Value("newPassword"), f.Value("again")
	f.forget("present", "newPassword", "again")
	view := ownPassword{f, v.caller.Username}
	refuse := func(field, why string) (*answer, error) {
		return v.invalid(view, f, &model.Error{Code: model.CodeInvalid, Field: field, Message: why}, field)
	}
	if password != again {
		return refuse("again", "does not match the new password")
	}
	token, err := v.api.ChangePassword(v.ctx(), view.Name, present, password)
	switch {
	case model.CodeOf(err) == model.CodeUnauthorized:
		return refuse("present", "is incorrect")
	case err != nil:
		return v.invalid(view, f, err, "newPassword")
	}
	// The change has ended the session that this page was asked for with.
	v.session = session{scheme: "IBSSO", token: token}
	v.cookie(cookieSession, v.session.value(), sessionAge)
	return v.done(Prefix+"/password", "Your password was changed."), nil
}
