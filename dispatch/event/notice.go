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
)
