package health

import (
	"net/url"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/fsm/model"
)

// ExpiringWithin is how long before its expiry a certificate is shown as about to expire.
const ExpiringWithin = advice.ExpiringWithin

// ExpiringCertificates returns the certificates in use that have expired or will expire within
// [ExpiringWithin]. It ignores r.Size and asks for the largest page.
func ExpiringCertificates(v *web.Visit, r client.Read) (client.Page[client.Certificate], error) {
	until := v.Now().Add(ExpiringWithin).UTC().Format(time.RFC3339)
	r.Size = model.MaxPageSize
	return v.API.Certificates(v.Ctx(), url.Values{"expiresBefore": {until}, "inUse": {"true"}}, r)
}
