package autoscaling

// UID identifies a resource forever, even if its name is used again. It is a UUID
// of 36 characters.
type UID string

// InstanceID is "i-" and 17 lower-case hex digits. The provider's machine has the
// same name.
type InstanceID string

// ActivityID numbers the activities of a cluster in the order in which they were
// accepted. Resource names contain its decimal form.
type ActivityID uint64

// Meta is common to all named resources. Its keys are 1 to 9; the records that
// embed it start at 10.
type Meta struct {
	UID           UID               `cbor:"1,keyasint,omitempty"`
	Namespace     string            `cbor:"2,keyasint,omitempty"`
	ID            string            `cbor:"3,keyasint,omitempty"` // unique among its kind under its parent
	Labels        map[string]string `cbor:"4,keyasint,omitempty" text:"verbatim"`
	ExternalNames map[string]string `cbor:"5,keyasint,omitempty"` // dialect → name
	CreateTime    Time              `cbor:"6,keyasint,omitempty" time:"history"`
	UpdateTime    Time              `cbor:"7,keyasint,omitempty" time:"history"`
	// Revision counts the changes that a user can see. It is the etag.
	Revision uint64 `cbor:"8,keyasint,omitempty"`
	// DialectFields is JSON text by dialect, without effect. A configuration has it in its versions.
	DialectFields map[string]string `cbor:"9,keyasint,omitempty" text:"verbatim"`
}
