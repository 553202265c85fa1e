package event

// ChannelOperator is the channel of what belfry itself tells an account. Only
// belfry publishes to it.
const ChannelOperator = "BELFRY"

// The events of ChannelOperator.
const (
	NoticeDisabled    = "profile.disabled"      // a webhook answered 410, or was abandoned
	NoticeFailing     = "destination.failing"   // a webhook began to fail
	NoticeRecovered   = "destination.recovered" // it works again
	NoticeDead        = "delivery.dead"         // a delivery was given up
	NoticeCertificate = "certificate.expiring"  // a client certificate, or an authority of a profile, ends soon
	NoticeFilling     = "deadletters.filling"   // dead letters use half of their limit
)

// RemedyFilling is what NoticeFilling advises. A platform may pass it on to its customers.
const RemedyFilling = "Repair the endpoint and recover its events, disable it, or discard its dead letters. At the limit, new events are rejected."
