package sink

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// profile has the settings of the chosen profile in ~/.aws/config and ~/.aws/credentials.
// The library reads only credentials from them.
type profile map[string]string

func readProfile() (profile, error) {
	name, p := cmp.Or(os.Getenv("AWS_PROFILE"), "default"), profile{}
	for _, file := range []string{"config", "credentials"} {
		variable, section := "AWS_SHARED_CREDENTIALS_FILE", name
		if file == "config" {
			if variable = "AWS_CONFIG_FILE"; name != "default" {
				section = "profile " + name
			}
		}
		path := os.Getenv(variable)
		text, err := os.ReadFile(cmp.Or(path, filepath.Join(cmp.Or(os.Getenv("HOME"), "/"), ".aws", file))) //nolint:gosec // the operator names it
		if errors.Is(err, fs.ErrNotExist) || err != nil && path == "" {                                     // a service may not see its home directory
			continue
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", variable, err)
		}
		sections, err := ini.LoadSources(ini.LoadOptions{AllowNestedValues: true}, text)
		if err != nil { // it would quote the line
			return nil, fmt.Errorf("the AWS %s file has a line that is neither [PROFILE] nor NAME = VALUE", file)
		}
		maps.Copy(p, sections.Section(section).KeysHash())
	}
	if len(p) == 0 && name != "default" {
		return nil, fmt.Errorf("AWS_PROFILE: the AWS config and credentials files have no profile %q", name)
	}
	return p, nil
}

// setting returns the first of the variables that is set, or else the profile's value.
func (p profile) setting(key string, variables ...string) string {
	for _, v := range variables {
		if value := os.Getenv(v); value != "" {
			return value
		}
	}
	return p[key]
}

// credentials chooses one source, in the order of the AWS tools. The library's chain would hide
// why a source fails, try the next one, and in the end send unsigned requests.
func (p profile) credentials(region string, transport http.RoundTripper) (*credentials.Credentials, error) {
	id, secret := os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY")
	podRole := os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE")+os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")+os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != ""
	switch {
	case id != "" && secret != "":
		return credentials.NewStaticV4(id, secret, os.Getenv("AWS_SESSION_TOKEN")), nil
	case id+secret != "":
		return nil, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together")
	case p["role_arn"] != "":
		return nil, errors.New("role_arn in an AWS profile is not supported: use credential_process, or the role of the machine or pod")
	case p["aws_access_key_id"]+p["credential_process"]+p["sso_role_name"] != "":
		return credentials.New(explained{&credentials.FileAWSCredentials{}, func(error) error { // it may quote a line of the file
			return errors.New(`cannot get credentials from the AWS profile: check it with "aws configure list"`)
		}}), nil
	case !podRole && strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, errors.New("no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	}
	role := &credentials.IAM{Region: region, Client: &http.Client{Transport: transport, Timeout: connectTimeout}}
	return credentials.New(explained{role, func(err error) error {
		return fmt.Errorf("no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine or pod a role: %s", err.Error())
	}}), nil
}

// explained is a source of credentials whose errors say what to do.
type explained struct {
	credentials.Provider
	explain func(error) error
}

// RetrieveWithCredContext implements credentials.Provider.
func (e explained) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := e.Provider.RetrieveWithCredContext(cc)
	if err != nil || v.AccessKeyID == "" {
		return credentials.Value{}, e.explain(cmp.Or(err, errors.New("the answer has no access key")))
	}
	return v, nil
}
