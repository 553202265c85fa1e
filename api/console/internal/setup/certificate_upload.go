package setup

import (
	"strings"

	"example.com/belfry/api/certfile"
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// The fields of the template "certificate-files".
const (
	fieldCertificateFile = "file"
	fieldKeyFile         = "keyFile"
	fieldChainFile       = "chainFile"
	fieldPasted          = certfile.MemberContent
	fieldPassphrase      = certfile.MemberPassphrase
)

// uploadFields are the fields of a certificate upload at which [web.Visit.Invalid] can show errors.
var uploadFields = []string{"certificateId", fieldCertificateFile, fieldKeyFile, fieldChainFile, fieldPasted, fieldPassphrase}

// chosenCertificate returns the certificate submitted in the template "certificate-files", and
// removes the secrets from the form. Its errors name one of uploadFields.
func chosenCertificate(v *web.Visit, f *web.Form) (u certfile.Upload, passphrase string, err error) {
	pasted, passphrase := f.Value(fieldPasted), f.Value(fieldPassphrase)
	f.Forget(fieldPasted, fieldPassphrase)
	var files []certfile.File
	for _, field := range []string{fieldCertificateFile, fieldKeyFile, fieldChainFile} {
		content, err := v.Upload(field)
		if err != nil {
			return u, "", err
		}
		if field == fieldCertificateFile && len(content) == 0 && strings.TrimSpace(pasted) != "" {
			field, content = fieldPasted, []byte(pasted)
		}
		if len(content) > 0 {
			files = append(files, certfile.File{Field: field, Content: content})
		} else if v.Request.MultipartForm != nil && len(v.Request.MultipartForm.File[field]) > 0 {
			return u, "", model.Invalid(field, "is an empty file: choose another")
		}
	}
	if len(files) == 0 {
		return u, "", model.Invalid(fieldCertificateFile, "Choose a file or paste the certificate.")
	}
	u, err = certfile.Join(files[0], files[1:]...)
	return u, passphrase, err
}

// createCertificate uploads the submitted certificate and returns the API's warnings as sentences.
func createCertificate(v *web.Visit, f *web.Form, id string) (warnings string, err error) {
	u, passphrase, err := chosenCertificate(v, f)
	if err != nil {
		return "", err
	}
	var texts []string
	_, err = v.API.CreateCertificate(client.KeepWarnings(v.Ctx(), &texts), u.Request(id, passphrase))
	for i, text := range texts {
		texts[i] = format.Sentence(strings.TrimPrefix(text, "certificate "+id+": ")) + "."
	}
	return strings.Join(texts, " "), u.Refusal(err, fieldPassphrase)
}

type certificateFormView struct{ Form *web.Form }

func newCertificate(v *web.Visit) (*web.Answer, error) {
	return v.Show(certificateFormView{web.NewForm()}).Under("Certificates", web.At("/certificates")), nil
}

func uploadCertificate(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	id := f.Text("certificateId")
	warnings, err := createCertificate(v, f, id)
	if err != nil {
		a, err := v.Invalid(certificateFormView{f}, f, err, uploadFields...)
		return a.Under("Certificates", web.At("/certificates")), err
	}
	if warnings != "" {
		return v.Warn(web.At("/certificates/{}", id), "The certificate %s was uploaded. %s", id, warnings), nil
	}
	return v.Done(web.At("/certificates/{}", id), "The certificate %s was uploaded. It can be used as soon as it is READY.", id), nil
}
