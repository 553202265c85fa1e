package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
)

// rejectedSetting finds the name of a setting in the SDK's error about its value.
var rejectedSetting = regexp.MustCompile(`failed to load (\w+) from shared config`)

// settings is what the SDK has read from the variables and the files of AWS.
type settings struct {
	env     awsconfig.EnvConfig
	profile awsconfig.SharedConfig
	// configFile and credentialsFile are paths.
	configFile, credentialsFile string
}

func readSettings() (s *settings, err error) {
	s = &settings{}
	if s.env, err = awsconfig.NewEnvConfig(); err != nil { // it checks only switches and numbers
		return nil, fmt.Errorf("an AWS variable is invalid: %w", err)
	}
	if s.configFile, err = findFile("AWS_CONFIG_FILE", "config"); err != nil {
		return nil, err
	}
	if s.credentialsFile, err = findFile("AWS_SHARED_CREDENTIALS_FILE", "credentials"); err != nil {
		return nil, err
	}
	if s.profile, err = s.loadProfile(s.configFile); err != nil {
		return nil, profileError(err)
	}
	// Of a profile that is in both files, the SDK drops the endpoint_url in the credentials file.
	if alone, err := s.loadProfile(os.DevNull); err == nil && alone.BaseEndpoint != "" {
		s.profile.BaseEndpoint = alone.BaseEndpoint
	}
	return s, nil
}

// findFile returns the path of one of AWS's files. It refuses what the SDK would pass over in silence,
// so that no request goes to Amazon that was meant for another server.
func findFile(variable, name string) (string, error) {
	named := os.Getenv(variable)
	path := cmp.Or(named, filepath.Join(cmp.Or(os.Getenv("HOME"), "/"), ".aws", name))
	text, err := os.ReadFile(path) //nolint:gosec // the operator names it
	switch {
	case err != nil && named != "" && !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("%s: %w", variable, err)
	case err != nil:
		return os.DevNull, nil //nolint:nilerr // a service may not see its home directory
	case bytes.HasPrefix(text, []byte("\ufeff")), bytes.IndexByte(text, 0) >= 0:
		return "", fmt.Errorf("%s has a byte order mark or is UTF-16: save it as UTF-8 without a byte order mark", path)
	}
	return path, nil
}

// loadProfile reads the selected profile from configFile and the credentials file.
func (s *settings) loadProfile(configFile string) (awsconfig.SharedConfig, error) {
	name := cmp.Or(s.env.SharedConfigProfile, "default")
	profile, err := awsconfig.LoadSharedConfigProfile(context.Background(), name, func(o *awsconfig.LoadSharedConfigOptions) {
		o.ConfigFiles = []string{configFile}
		o.CredentialsFiles = []string{s.credentialsFile}
	})
	//nolint:errorlint // wrapped, it is about a source_profile
	if _, missing := err.(awsconfig.SharedConfigProfileNotExistError); missing && os.Getenv("AWS_PROFILE") == "" {
		return profile, nil
	}
	return profile, err
}

// profileError replaces the SDK's error about a profile, whose text may quote a line of the files.
func profileError(err error) error {
	if e, ok := errors.AsType[awsconfig.SharedConfigAssumeRoleError](err); ok {
		return fmt.Errorf("the source_profile %q of the AWS profile does not exist or has no credentials", e.Profile)
	}
	if e, ok := errors.AsType[awsconfig.SharedConfigProfileNotExistError](err); ok {
		return fmt.Errorf("AWS_PROFILE: the AWS config and credentials files have no profile %q", e.Profile)
	}
	if m := rejectedSetting.FindStringSubmatch(err.Error()); m != nil {
		return fmt.Errorf("%s in the AWS profile has a value that the AWS SDK for Go does not know: correct or remove it", m[1])
	}
	return errors.New("the credentials of the AWS profile are incomplete: both keys must be in one file, " +
		`source_profile and the like need role_arn, and sso_session needs its section; check it with "aws configure list"`)
}

func (s *settings) region() string { return cmp.Or(s.env.Region, s.profile.Region) }

// endpoint returns the URL that is set for a service, or else an empty one. The SDK has the
// same order, but a variable that is set and empty makes it skip [services].
func (s *settings) endpoint(service string) (*url.URL, error) {
	ctx := context.Background()
	if aws.ToBool(cmp.Or(s.env.IgnoreConfiguredEndpoints, s.profile.IgnoreConfiguredEndpoints)) {
		return &url.URL{}, nil
	}
	variable, _, _ := s.env.GetServiceBaseEndpoint(ctx, service) // neither of them fails
	section, _, _ := s.profile.GetServiceBaseEndpoint(ctx, service)
	text := cmp.Or(variable, s.env.BaseEndpoint, section, s.profile.BaseEndpoint)
	if strings.ContainsAny(text, "#;") { // the SDK keeps it in [services], and where no space precedes it
		return nil, errors.New("AWS_ENDPOINT_URL or endpoint_url has a # or ;: put a comment on a line of its own")
	}
	u, err := url.Parse(text)
	if err != nil || text != "" && (u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "") {
		return nil, errors.New("AWS_ENDPOINT_URL or endpoint_url must be a URL such as https://s3.example.com, without credentials or a query")
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimRight(u.Path, "/"), RawPath: strings.TrimRight(u.RawPath, "/")}, nil
}
