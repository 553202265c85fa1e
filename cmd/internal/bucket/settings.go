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

var (
	variableName = regexp.MustCompile(`AWS_[A-Z0-9_]+`)
	// defaultHeader and anyHeader match the section headers that copyFiles rewrites as [profile NAME].
	defaultHeader = regexp.MustCompile(`(?m)^[ \t]*\[[ \t]*default[ \t]*\]`)
	anyHeader     = regexp.MustCompile(`(?m)^[ \t]*\[[ \t]*(?:(profile)[ \t]+)?`)
	// commented matches the settings whose value ends at a # or ;. The SDK would keep such a comment
	// in the value if the setting is nested or no space precedes the comment.
	commented = regexp.MustCompile(`(?im)^([ \t]*(?:region|endpoint_url|ca_bundle|aws_access_key_id|aws_session_token|sso_(?:region|account_id|role_name))[ \t]*[=:][^#;\n]*).*$`)

	// unusedLines are settings without effect here, whose values the SDK checks all the same.
	unusedLines = lines(`retry_mode|max_attempts|defaults_mode|\w+_checksum_\w+|\w*compression\w*|account_id_endpoint_mode|disable_clock_skew_correction`)
	// strayLines make the SDK reject a profile that lacks the lines they belong with.
	strayLines = []*regexp.Regexp{lines(`source_profile|credential_source|web_identity_token_file`), lines(`sso_session`), lines(`aws_secret_access_key`)}
	// sourceLines are all the settings that say where credentials come from.
	sourceLines = lines(`aws_\w+|source_profile|credential_\w+|web_identity_token_file|sso_\w+`)
)

func lines(names string) *regexp.Regexp {
	return regexp.MustCompile(`(?im)^[ \t]*(` + names + `)[ \t]*[=:].*$`)
}

// settings is what the SDK has read from the variables and the files of AWS.
type settings struct {
	env     awsconfig.EnvConfig
	profile awsconfig.SharedConfig
	// unusable is why the profile's credentials are ignored, or nil if they are not.
	unusable error
	// paths are the paths of the config file and the credentials file. text is the merged and cleaned
	// copy of both files that the SDK reads.
	paths [2]string
	text  []byte
}

func readSettings() (s *settings, err error) {
	s = &settings{}
	if s.env, err = readVariables(); err != nil {
		return nil, err
	}
	if err := s.copyFiles(); err != nil {
		return nil, err
	}
	rejected := s.load()
	if rejected == nil {
		return s, nil
	}
	// The SDK rejects a profile as a whole, also for lines that have no effect.
	for _, stray := range strayLines {
		s.text = stray.ReplaceAll(s.text, nil)
		if s.load() == nil && s.profile.RoleARN == "" {
			return s, nil
		}
	}
	s.text, s.unusable = sourceLines.ReplaceAll(s.text, nil), profileError(rejected)
	if s.load() != nil || s.profile.RoleARN != "" && !s.env.Credentials.HasKeys() {
		return nil, s.unusable
	}
	return s, nil
}

// readVariables reads AWS's environment variables. It unsets the variables that the SDK rejects, such
// as the AWS CLI's AWS_RETRY_MODE=legacy. The SDK checks only switches and numbers, never credentials,
// a region or the bucket's endpoint.
func readVariables() (awsconfig.EnvConfig, error) {
	for {
		env, err := awsconfig.NewEnvConfig()
		if err == nil {
			return env, nil
		}
		if name := variableName.FindString(err.Error()); os.Getenv(name) == "" || os.Unsetenv(name) != nil {
			return env, fmt.Errorf("an AWS variable is invalid: %w", err)
		}
	}
}

// copyFiles sets s.text to the config file followed by the credentials file. From two files the SDK
// would merge only some settings, and neither endpoint_url nor the halves of a key pair.
func (s *settings) copyFiles() error {
	var texts [2][]byte
	for i, f := range []struct{ variable, name string }{{"AWS_CONFIG_FILE", "config"}, {"AWS_SHARED_CREDENTIALS_FILE", "credentials"}} {
		named := os.Getenv(f.variable)
		s.paths[i] = cmp.Or(named, filepath.Join(cmp.Or(os.Getenv("HOME"), "/"), ".aws", f.name))
		text, err := os.ReadFile(s.paths[i])
		if err != nil && named != "" && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s: %w", f.variable, err)
		} else if err != nil { // a service may not see its home directory
			s.paths[i] = os.DevNull
		}
		texts[i] = bytes.TrimPrefix(text, []byte("\ufeff"))
	}
	// AWS_PROFILE may name the default although no file does. In the credentials file, lines before
	// the first section and [profile NAME] count for nothing, so they get other names.
	text := fmt.Appendf(nil, "%s\n[profile default]\n[none]\n%s",
		defaultHeader.ReplaceAll(texts[0], []byte("[profile default]")), anyHeader.ReplaceAll(texts[1], []byte("[profile $1")))
	s.text = commented.ReplaceAll(unusedLines.ReplaceAll(text, nil), []byte("$1"))
	return nil
}

// load parses the selected profile from s.text into s.profile.
func (s *settings) load() error {
	return s.withFiles(func(config, credentials []string) (err error) {
		s.profile, err = awsconfig.LoadSharedConfigProfile(context.Background(), cmp.Or(s.env.SharedConfigProfile, "default"), func(o *awsconfig.LoadSharedConfigOptions) {
			o.ConfigFiles, o.CredentialsFiles = config, credentials
		})
		//nolint:errorlint // wrapped, it is about a source_profile
		if _, missing := err.(awsconfig.SharedConfigProfileNotExistError); missing && os.Getenv("AWS_PROFILE") == "" {
			return nil
		}
		return err
	})
}

// withFiles calls read with paths from which the SDK can read s.text. The SDK reads only from paths,
// and the text may hold keys, so it goes through a pipe. On a system without /dev/fd, read gets the
// paths of the original files.
func (s *settings) withFiles(read func(config, credentials []string) error) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close() // which also ends a write that nobody reads
	go func(text []byte) {
		_, _ = w.Write(text)
		_ = w.Close()
	}(s.text)
	path := fmt.Sprint("/dev/fd/", r.Fd())
	probe, err := os.Open(path) //nolint:gosec // our own pipe
	if err != nil {             // the SDK would take it for an empty file
		return read(s.paths[:1], s.paths[1:])
	}
	_ = probe.Close()
	return read([]string{path}, []string{os.DevNull})
}

// profileError replaces the SDK's error about a profile, whose text may quote a line of the files.
func profileError(err error) error {
	if e, ok := errors.AsType[awsconfig.SharedConfigAssumeRoleError](err); ok {
		return fmt.Errorf("the source_profile %q of the AWS profile does not exist or has no credentials", e.Profile)
	}
	if e, ok := errors.AsType[awsconfig.SharedConfigProfileNotExistError](err); ok {
		return fmt.Errorf("AWS_PROFILE: the AWS config and credentials files have no profile %q", e.Profile)
	}
	return errors.New(`cannot get credentials from the AWS profile: check it with "aws configure list"`)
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
	u, err := url.Parse(text)
	if err != nil || text != "" && (u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "") {
		return nil, errors.New("AWS_ENDPOINT_URL or endpoint_url must be a URL such as https://s3.example.com, without credentials or a query")
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimRight(u.Path, "/"), RawPath: strings.TrimRight(u.RawPath, "/")}, nil
}
