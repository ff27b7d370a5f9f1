package autoscaling

// EventAlert is the type of the deliveries that tell of findings. The event log has no such events.
const EventAlert EventType = "ALERT"

// IsAlert reports whether the delivery tells of findings. The alerts of a target are delivered in order.
func (d *Delivery) IsAlert() bool { return d.EventType == EventAlert }

// Alert is one message about findings. In each list, a cause comes before its effects.
type Alert struct {
	Cluster string         `cbor:"1,keyasint,omitempty"` // its name
	Began   []AlertFinding `cbor:"2,keyasint,omitempty"`
	Ended   []AlertFinding `cbor:"3,keyasint,omitempty"`
	Lasting []AlertFinding `cbor:"4,keyasint,omitempty"` // errors that are repeated
	// Omitted counts the findings beyond MaxAlertFindings, which are in no list.
	Omitted int32 `cbor:"5,keyasint,omitempty"`
	// HeldUntil is set if the message is the last one that the target may get before that time. HeldBack counts the
	// findings that already wait for the next one.
	HeldBack  int32 `cbor:"6,keyasint,omitempty"`
	HeldUntil Time  `cbor:"7,keyasint,omitempty" time:"history"`
}

// AlertFinding is a finding of `asctl doctor` in an alert.
type AlertFinding struct {
	Severity AlertSeverity `cbor:"1,keyasint,omitempty"`
	Kind     string        `cbor:"2,keyasint,omitempty"`
	Resource string        `cbor:"3,keyasint,omitempty"` // full name
	Problem  string        `cbor:"4,keyasint,omitempty"`
	Cause    string        `cbor:"5,keyasint,omitempty"`
	Next     string        `cbor:"6,keyasint,omitempty"`
	Advice   string        `cbor:"7,keyasint,omitempty"`
	Command  string        `cbor:"8,keyasint,omitempty"`
	Since    Time          `cbor:"9,keyasint,omitempty" time:"history"`
	// Others counts the further findings of the kind about the same resource, or about instances of the same group.
	Others int32 `cbor:"10,keyasint,omitempty"`
}

// AlertSeverity is the severity of a finding in an alert. A higher one is worse.
type AlertSeverity int32

const (
	AlertWarning AlertSeverity = iota + 1
	AlertError
)

func (s AlertSeverity) String() string {
	if s == AlertError {
		return "ERROR"
	}
	return "WARNING"
}

// AlertLedger is what a notification target has been told of findings, and what it is about to be told.
type AlertLedger struct {
	Target UID `cbor:"1,keyasint,omitempty"`
	// AllNamespaces is set if the entries may tell of more than the target's namespace.
	AllNamespaces bool         `cbor:"2,keyasint,omitempty"`
	Entries       []AlertEntry `cbor:"3,keyasint,omitempty"` // by key
	Sent          []AlertSent  `cbor:"4,keyasint,omitempty"` // the latest messages, the oldest first
	// Ends are those that the target was told of recently, the oldest first. There are at most MaxAlertEntries.
	Ends []AlertEnd `cbor:"5,keyasint,omitempty"`
}

// AlertEnd remembers a finding that has ended, in case it returns.
type AlertEnd struct {
	Key     string `cbor:"1,keyasint,omitempty"`
	Time    Time   `cbor:"2,keyasint,omitempty" time:"since"`
	Returns int32  `cbor:"3,keyasint,omitempty"` // of its entry
}

// AlertEntry follows one finding from its first sighting until its end is told.
type AlertEntry struct {
	Key     string       `cbor:"1,keyasint,omitempty"`
	Finding AlertFinding `cbor:"2,keyasint,omitempty"`
	// Host is the full name of the silent host that causes the finding, if one does.
	Host string `cbor:"3,keyasint,omitempty"`
	// Observed is set if the finding rests on the leader's memory, so that a new leader may not see it at first.
	Observed bool `cbor:"4,keyasint,omitempty"`
	// SeenSince is when the finding appeared or became worse. GoneSince is 0 while it is there.
	SeenSince Time `cbor:"5,keyasint,omitempty" time:"since"`
	GoneSince Time `cbor:"6,keyasint,omitempty" time:"since"`
	// Confirmed is the highest severity with which the finding has lasted, and Told the highest that the target knows.
	Confirmed AlertSeverity `cbor:"7,keyasint,omitempty"`
	Told      AlertSeverity `cbor:"8,keyasint,omitempty"`
	ToldTime  Time          `cbor:"9,keyasint,omitempty" time:"since"` // of the latest message with it; 0: none
	// Returns is how often in a row the finding has come back soon after its end was told.
	Returns int32 `cbor:"10,keyasint,omitempty"`
}

// AlertSent is a message that counts against MaxAlertsPerHour.
type AlertSent struct {
	Time     Time `cbor:"1,keyasint,omitempty" time:"since"`
	HeldBack bool `cbor:"2,keyasint,omitempty"` // it only said how many findings are held back
}

// Bounds of alerts, for each target.
const (
	MaxAlertsPerHour = 20
	MaxAlertFindings = 10  // listed in one message
	MaxAlertEntries  = 200 // in a ledger
	MaxAlertText     = 600 // bytes of each text of a finding
)
