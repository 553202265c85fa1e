package web

import "example.com/belfry/fsm/model"

func passwordScreens() []Screen {
	return []Screen{{Path: "/password", Only: Operators, File: "password.html", Title: "Change password", Get: askOwnPassword, Post: changeOwnPassword}}
}

// ownPassword is the form in which users change their own password. Name is empty for a caller who
// signed in with an API key, which has no password.
type ownPassword struct {
	Form *Form
	Name string
}

func askOwnPassword(v *Visit) (*Answer, error) {
	return v.Show(ownPassword{NewForm(), v.Caller.Username}), nil
}

func changeOwnPassword(v *Visit) (*Answer, error) {
	f := v.Form()
	present, password, again := f.Value("present"), f.Value("newPassword"), f.Value("again")
	f.Forget("present", "newPassword", "again")
	view := ownPassword{f, v.Caller.Username}
	refuse := func(field, why string) (*Answer, error) {
		return v.Invalid(view, f, &model.Error{Code: model.CodeInvalid, Field: field, Message: why}, field)
	}
	if password != again {
		return refuse("again", "does not match the new password")
	}
	token, err := v.API.ChangePassword(v.Ctx(), view.Name, present, password)
	switch {
	case model.CodeOf(err) == model.CodeUnauthorized:
		return refuse("present", "is incorrect")
	case err != nil:
		return v.Invalid(view, f, err, "newPassword")
	}
	// Changing the password has ended the current session.
	v.session = session{scheme: "IBSSO", token: token}
	v.cookie(cookieSession, v.session.value(), sessionAge)
	return v.Done(Prefix+"/password", "Your password was changed."), nil
}
