package bucket

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// defaultRegion signs requests until the server names another.
const defaultRegion = "us-east-1"

var (
	// amazonHost matches the names of Amazon S3, also those of VPC endpoints.
	amazonHost = regexp.MustCompile(`^((bucket|accesspoint)\.vpce-[^.]+\.)?s3(-[a-z][^.]*|express[^.]*)?\.(dualstack\.)?([a-z]+(-[a-z]+)+-\d+\.)?(vpce\.)?amazonaws\.com(\.cn)?$`)
	// publicHost matches the public regional host names of Amazon S3, which the SDK would choose
	// itself.
	publicHost   = regexp.MustCompile(`^s3[.-](dualstack\.)?[a-z]+(-[a-z]+)+-\d+\.amazonaws\.com(\.cn)?$`)
	regionInHost = regexp.MustCompile(`[.-]([a-z]+(?:-[a-z]+)+-\d+)(?:\.vpce)?\.amazonaws\.com(?:\.cn)?$`)
	regionName   = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9-]{0,62}$`)
)

// server sends the requests for one bucket to its endpoint, signed for its region.
type server struct {
	client    *s3.Client
	transport *http.Transport
	stop      context.CancelFunc
	bucket    string
	endpoint  *url.URL // without a host, the SDK chooses one for the region
	// route is nil until the region is known.
	route atomic.Pointer[route]
}

// route holds the request settings that an error response can correct.
type route struct {
	region        string
	wrongEndpoint bool // the configured endpoint is Amazon's for another region, so the SDK chooses one
}

func openServer(bucket string) (*server, error) {
	settings, err := readSettings()
	if err != nil {
		return nil, err
	}
	endpoint, err := settings.endpoint("S3")
	if err != nil {
		return nil, err
	}
	if endpoint.Path == "" && (endpoint.Host == "s3.amazonaws.com" || endpoint.Host == "s3-external-1.amazonaws.com") {
		endpoint = &url.URL{} // the global names stand for all regions
	}
	transport, err := newTransport(cmp.Or(settings.env.CustomCABundle, settings.profile.CustomCABundle))
	if err != nil {
		return nil, err
	}
	if err := settings.checkCredentials(); err != nil {
		return nil, err
	}
	open, stop := context.WithCancel(context.Background())
	s := &server{transport: transport, stop: stop, bucket: bucket, endpoint: endpoint}
	host := strings.ToLower(endpoint.Hostname())
	options := s3.Options{
		Region:       defaultRegion,
		HTTPClient:   client{transport},
		Retryer:      retryer(),
		HTTPSignerV4: signer{},
		Credentials: aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return retrieve(open, transport) // the cache never cancels its own context
		})),
		// Other vendors' servers know neither the newer checksums nor the chunks that carry them.
		RequestChecksumCalculation:   aws.RequestChecksumCalculationWhenRequired,
		ResponseChecksumValidation:   aws.ResponseChecksumValidationWhenRequired,
		ContinueHeaderThresholdBytes: -1,
		APIOptions:                   []func(*middleware.Stack) error{plainRequests},
	}
	if host == "" { // the SDK rejects these two beside an endpoint
		options.EndpointOptions.UseDualStackEndpoint = cmp.Or(settings.env.UseDualStackEndpoint, settings.profile.UseDualStackEndpoint)
		options.EndpointOptions.UseFIPSEndpoint = cmp.Or(settings.env.UseFIPSEndpoint, settings.profile.UseFIPSEndpoint)
	} else {
		options.BaseEndpoint = new(endpoint.String())
		// Only these are known to have a host name for each bucket.
		options.UsePathStyle = !amazonHost.MatchString(host) && host != "storage.googleapis.com" && !strings.HasSuffix(host, ".aliyuncs.com")
	}
	region, outpost := settings.region(), strings.Contains(host, ".s3-outposts.")
	if m := regionInHost.FindStringSubmatch(host); m != nil && (outpost || amazonHost.MatchString(host)) {
		region = cmp.Or(region, m[1])
	}
	if outpost {
		s3.WithSigV4SigningName("s3-outposts")(&options)
	}
	if region != "" {
		s.route.Store(&route{region: region})
	}
	s.client = s3.New(options)
	return s, nil
}

func (s *server) close() {
	s.stop()
	s.transport.CloseIdleConnections()
}

// call runs the SDK operation op through s.do and returns its output. The input must have no body,
// because it may be sent more than once.
func call[In, Out any](ctx context.Context, s *server, needs string, op func(*s3.Client, context.Context, In, ...func(*s3.Options)) (Out, error), in In) (out Out, err error) {
	err = s.do(ctx, needs, func(at func(*s3.Options)) (err error) {
		out, err = op(s.client, ctx, in, at)
		return err
	})
	return out, err
}

// do runs request, and repeats it once if the error response shows that the route was wrong. A route is
// remembered only when it has worked. needs lists the required permissions, for the error message.
func (s *server) do(ctx context.Context, needs string, request func(at func(*s3.Options)) error) error {
	r := s.route.Load()
	if r == nil {
		region, err := s.locate(ctx)
		if err != nil {
			return explain(err, s.name(), needs)
		}
		r = &route{region: region}
	}
	err := request(r.apply)
	if next := s.correct(*r, err); next != *r {
		r = &next
		err = request(r.apply)
	}
	if err != nil {
		return explain(err, s.name(), needs)
	}
	s.route.Store(r)
	return nil
}

// correct returns the route to try after a request with route r ended with err. It returns r if err
// suggests no change.
func (s *server) correct(r route, err error) route {
	if region := regionOf(err); region != "" {
		r.region, r.wrongEndpoint = region, r.wrongEndpoint || status(err) < http.StatusBadRequest && publicHost.MatchString(s.endpoint.Host)
	}
	return r
}

// locate asks the server for the bucket's region. That needs no permission, because an error response
// names the region too.
func (s *server) locate(ctx context.Context) (string, error) {
	answer, err := s.client.GetBucketLocation(ctx, &s3.GetBucketLocationInput{Bucket: &s.bucket})
	switch {
	case err != nil && status(err) == 0:
		return "", err
	case err != nil:
		return cmp.Or(regionOf(err), defaultRegion), nil
	case answer.LocationConstraint == "EU":
		return "eu-west-1", nil
	}
	return cmp.Or(strings.TrimSpace(string(answer.LocationConstraint)), defaultRegion), nil
}

func (s *server) name() string { return cmp.Or(s.endpoint.String(), "Amazon S3") }

func (r *route) apply(o *s3.Options) {
	if r.wrongEndpoint {
		o.BaseEndpoint = nil
	}
	if o.BaseEndpoint != nil && !regionName.MatchString(r.region) {
		s3.WithSigV4SigningRegion(r.region)(o) // the SDK takes only regions that fit in a host name
		return
	}
	o.Region = r.region
}

// signer makes a new signer for each request. The SDK's would keep the first secret that it has
// seen with a key's id until midnight, also one that has been replaced.
type signer struct{}

// SignHTTP implements s3.HTTPSignerV4.
func (signer) SignHTTP(ctx context.Context, keys aws.Credentials, r *http.Request, hash, service, region string, at time.Time, options ...func(*v4.SignerOptions)) error {
	return v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true }).SignHTTP(ctx, keys, r, hash, service, region, at, options...)
}

// regionOf returns the region that an error names, if any.
func regionOf(err error) string {
	if answer, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && status(err) != 0 {
		if region := answer.Response.Header.Get(regionHeader); regionName.MatchString(region) {
			return region
		}
	}
	return ""
}

// plainRequests removes two additions of the SDK that S3 does not need: the Accept-Encoding header and
// the query parameter x-id. Google's servers and some proxies change Accept-Encoding, which breaks a
// signature that covers it.
func plainRequests(stack *middleware.Stack) error {
	_, _ = stack.Finalize.Remove("DisableAcceptEncodingGzip") // the transport asks for no compression
	return stack.Build.Add(middleware.BuildMiddlewareFunc("RemoveOperationName", func(ctx context.Context, in middleware.BuildInput, next middleware.BuildHandler) (middleware.BuildOutput, middleware.Metadata, error) {
		if r, ok := in.Request.(*smithyhttp.Request); ok {
			query := r.URL.Query()
			query.Del("x-id")
			r.URL.RawQuery = query.Encode()
		}
		return next.HandleBuild(ctx, in)
	}), middleware.After)
}
