package configfile

// Limits of a batch. They keep it far below what a node takes, and below the 1 MiB that proxies allow by
// default.
const (
	// MaxBatch is the number of objects in a batch, not counting those that they refer to.
	MaxBatch = 1000
	// maxBatchSize is the size of all its objects in bytes, unless it has only one.
	maxBatchSize = 768 << 10
)

// referenceFields are the fields by which the objects of a kind name others, by the kind of those.
var referenceFields = map[string]map[string]string{
	Profiles:      {Certificates: "clientCertificateId", SecuritySettings: "security.authId"},
	Subscriptions: {Profiles: "profile.profileId"},
}

// ReferenceField returns the path of the field by which an object of kind names one of other, or "".
func ReferenceField(kind, other string) string { return referenceFields[kind][other] }

// Planned holds objects that a dry run has accepted, and that the node therefore does not have yet.
type Planned map[objectKey]map[string]any

type objectKey struct{ kind, id string }

// Add notes objects of one kind.
func (p Planned) Add(kind string, objects ...map[string]any) {
	for _, o := range objects {
		if id, _ := o[idMember[kind]].(string); id != "" && kind != Subscriptions { // nothing refers to those
			p[objectKey{kind, id}] = o
		}
	}
}

// Batch returns a body of PUT /accounts/1/configuration with as many of the first objects as fit into one
// request, and their number. The body also has the planned objects that they refer to.
func (p Planned) Batch(kind string, objects []map[string]any) (body map[string]any, n int) {
	lists, included, size := map[string][]map[string]any{}, map[objectKey]bool{}, 0
	for ; n < min(len(objects), MaxBatch); n++ {
		needed := p.needed(kind, objects[n], included)
		size += jsonSize(objects[n])
		for _, key := range needed {
			size += jsonSize(p[key])
		}
		if n > 0 && size > maxBatchSize {
			break
		}
		for _, key := range needed {
			lists[key.kind], included[key] = append(lists[key.kind], p[key]), true
		}
	}
	body = map[string]any{kind: objects[:n]}
	for other, list := range lists {
		body[other] = list
	}
	return body, n
}

// needed returns the planned objects that an object refers to, directly or not, and that are not included.
func (p Planned) needed(kind string, object map[string]any, included map[objectKey]bool) (keys []objectKey) {
	for other, field := range referenceFields[kind] {
		id, _ := FieldAt(object, field).(string)
		if key := (objectKey{other, id}); p[key] != nil && !included[key] {
			keys = append(append(keys, key), p.needed(other, p[key], included)...)
		}
	}
	return keys
}
