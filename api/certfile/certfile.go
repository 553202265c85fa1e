// Package certfile combines the files of a client certificate into one upload for the API;
// see [Join].
package certfile

import "example.com/belfry/api/internal/certparse"

// These are the JSON fields of an upload.
const (
	MemberContent    = certparse.MemberContent
	MemberPassphrase = certparse.MemberPassphrase
)

type (
	// File is a file that the user chose, and the flag or form field that named it.
	File = certparse.File
	// Upload is the combined content of one or more files.
	Upload = certparse.Upload
)

// Join combines the certificate's file with the files of its key and issuers. Errors name the
// Field of the file that is wrong.
func Join(certificate File, more ...File) (Upload, error) {
	return certparse.Join(certificate, more...)
}
