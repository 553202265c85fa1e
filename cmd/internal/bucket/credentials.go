package bucket

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"
)

const (
	// credentialsTimeout bounds the search for credentials, with all its requests and programs.
	credentialsTimeout = time.Minute
	// staticKeysTTL is how long keys without an expiry are used before their source is read again.
	staticKeysTTL = 10 * time.Second

	noCredentials = "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY" //nolint:gosec // a message
)

// checkCredentials reports the mistakes in the credential settings that can be found without a
// request.
func (s *settings) checkCredentials() error {
	p, podRole := &s.profile, s.env.WebIdentityTokenFilePath+s.env.ContainerCredentialsRelativePath+s.env.ContainerCredentialsEndpoint != ""
	switch {
	case s.env.Credentials.HasKeys():
	case os.Getenv("AWS_ACCESS_KEY_ID")+os.Getenv("AWS_SECRET_ACCESS_KEY") != "":
		return errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together")
	case p.RoleARN != "" && p.MFASerial != "":
		return errors.New("mfa_serial in the AWS profile needs somebody to type a code: use a role without it, or credential_process")
	case !s.profileHasCredentials() && !podRole && s.env.EC2IMDSClientEnableState == imds.ClientDisabled:
		return errors.New(noCredentials)
	}
	return nil
}

func (s *settings) profileHasCredentials() bool {
	p := &s.profile
	return p.Credentials.HasKeys() || p.SourceProfileName+p.CredentialSource+p.WebIdentityTokenFile+p.CredentialProcess+p.SSORoleName+p.LoginSession != ""
}

// retrieve returns the current credentials. It reads AWS's files again each time, because other
// programs replace the keys in them.
func retrieve(ctx context.Context, transport *http.Transport) (aws.Credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, credentialsTimeout)
	defer cancel()
	s, err := readSettings()
	if err != nil {
		return aws.Credentials{}, &credentialsError{err.Error()}
	}
	if s.env.Credentials.HasKeys() {
		return s.env.Credentials, nil
	}
	source, err := s.source(ctx, transport)
	if err != nil {
		return aws.Credentials{}, s.explain(err)
	}
	keys, err := source.Retrieve(ctx)
	if err != nil || !keys.HasKeys() {
		return aws.Credentials{}, s.explain(err)
	}
	left := staticKeysTTL
	if keys.CanExpire {
		left = time.Until(keys.Expires) / 5 * 4
	}
	keys.CanExpire, keys.Expires = true, time.Now().Add(left)
	return keys, nil
}

// source returns the credentials provider that the SDK chooses for these settings.
func (s *settings) source(ctx context.Context, transport *http.Transport) (aws.CredentialsProvider, error) {
	// The SDK adds AWS_CA_BUNDLE only to a client of its own type.
	client := awshttp.NewBuildableClient().WithTimeout(connectTimeout).WithTransportOptions(func(t *http.Transport) {
		t.Proxy, t.DialContext, t.TLSClientConfig, t.DisableKeepAlives = transport.Proxy, transport.DialContext, transport.TLSClientConfig.Clone(), true
		if roots := t.TLSClientConfig.RootCAs; roots != nil {
			t.TLSClientConfig.RootCAs = roots.Clone()
		}
	})
	endpoint, err := s.endpoint("STS")
	if err != nil && s.profile.RoleARN != "" {
		return nil, &credentialsError{err.Error()}
	}
	adjust := func(client any) *sts.Client {
		made, ok := client.(*sts.Client)
		if !ok {
			return nil
		}
		return sts.New(made.Options(), func(o *sts.Options) {
			o.Credentials = s.withoutShell(o.Credentials)
			// The SDK makes these clients before it has read the endpoint for all services.
			if endpoint.Host != "" && !amazonHost.MatchString(endpoint.Hostname()) {
				o.BaseEndpoint, o.Region = new(endpoint.String()), cmp.Or(s.region(), defaultRegion)
			}
		})
	}
	options := []func(*awsconfig.LoadOptions) error{
		awsconfig.WithHTTPClient(client), awsconfig.WithRetryer(retryer), awsconfig.WithLogger(logging.Nop{}),
		awsconfig.WithSharedConfigFiles([]string{s.configFile}), awsconfig.WithSharedCredentialsFiles([]string{s.credentialsFile}),
		awsconfig.WithRegion(cmp.Or(s.region(), "aws-global")),
		awsconfig.WithDefaultsMode(aws.DefaultsModeLegacy), // "auto" asks the metadata service
		awsconfig.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = client }),
		awsconfig.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) { o.Client = adjust(o.Client) }),
	}
	if s.profile.RoleARN != "" { // a pod's own identity goes to Amazon even if the bucket is elsewhere
		options = append(options, awsconfig.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			if o.Client != nil { // the SDK first calls this without one, to see if we bring our own
				o.Client = adjust(o.Client)
			}
		}))
	}
	if s.profileHasCredentials() { // naming the profile puts it before the role of the pod
		options = append(options, awsconfig.WithSharedConfigProfile(s.profile.Profile))
	}
	loaded, err := awsconfig.LoadDefaultConfig(ctx, options...)
	return s.withoutShell(loaded.Credentials), err
}

// withoutShell replaces the SDK's provider for credential_process with a [process]. It returns other
// providers unchanged.
func (s *settings) withoutShell(source aws.CredentialsProvider) aws.CredentialsProvider {
	if !aws.IsCredentialsProvider(source, (*processcreds.Provider)(nil)) {
		return source
	}
	p := &s.profile
	for p.Source != nil {
		p = p.Source
	}
	return process(p.CredentialProcess)
}

// explain turns an error from the search for credentials into advice. It keeps only the parts of err
// that cannot quote a token, a key or a response.
func (s *settings) explain(err error) *credentialsError {
	if own, ok := errors.AsType[*credentialsError](err); ok {
		return own
	}
	text := noCredentials + ", or give the machine or pod a role"
	if s.profile.RoleARN != "" {
		text = `cannot assume the role_arn of the AWS profile: check it with "aws sts get-caller-identity"`
	} else if s.profileHasCredentials() {
		text = `cannot get credentials from the AWS profile: check it with "aws configure list"`
	} else if s.env.ContainerCredentialsEndpoint != "" && s.env.WebIdentityTokenFilePath == "" {
		text = "cannot get credentials from AWS_CONTAINER_CREDENTIALS_FULL_URI, which needs https on another host than Amazon's agent, and a token without a line end"
	}
	if token := cmp.Or(s.profile.WebIdentityTokenFile, s.env.WebIdentityTokenFilePath); token != "" && status(err) == 0 {
		_, unreadable := os.ReadFile(token) //nolint:gosec // the operator names it
		err = errors.Join(err, unreadable)  // the SDK keeps only its text
	}
	if status(err) != 0 {
		text += ": " + refusalOf(err).Error()
	} else if cause, ok := errors.AsType[*net.OpError](err); ok {
		text += ": " + cause.Error()
	} else if cause, ok := errors.AsType[*fs.PathError](err); ok {
		text += ": " + cause.Error()
	} else if cause, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		text += ": " + cause.Error()
	} else if errors.Is(err, context.DeadlineExceeded) {
		text += ": the service that issues them does not respond"
	}
	return &credentialsError{text}
}
