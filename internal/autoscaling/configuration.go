package autoscaling

import "time"

// Configuration is a named series of immutable versions of a machine template.
type Configuration struct {
	Meta
	Latest  int32 `cbor:"10,keyasint,omitempty"` // the newest version's number
	Default int32 `cbor:"11,keyasint,omitempty"` // the version that DEFAULT means
	// Deleted hides a configuration that instances or refreshes still need. Its id is free.
	Deleted bool `cbor:"12,keyasint,omitempty"`
}

// ConfigurationVersion is one immutable version. Configuration is the UID of the
// configuration that it belongs to.
type ConfigurationVersion struct {
	Configuration UID      `cbor:"1,keyasint,omitempty"`
	Version       int32    `cbor:"2,keyasint,omitempty"`
	Digest        string   `cbor:"3,keyasint,omitempty"` // of Template's content
	CreateTime    Time     `cbor:"4,keyasint,omitempty" time:"history"`
	Template      Template `cbor:"5,keyasint,omitempty"`
	// HeedsCheck is what InstanceSpec.HeedsCheck becomes. Versions from before state level 2 were written without regard
	// to such checks, and an upgrade must not have their instances replaced.
	HeedsCheck bool `cbor:"6,keyasint,omitempty"`
	// DialectFields is as in Meta. It is not part of Digest.
	DialectFields map[string]string `cbor:"7,keyasint,omitempty" text:"verbatim"`
	// PinsImage has groups record what the image's tag resolves to; see ImagePin. The instances of an older version run
	// images that nobody has recorded.
	PinsImage bool `cbor:"8,keyasint,omitempty"`
}

// Template describes the machines to create.
type Template struct {
	Provider       string            `cbor:"1,keyasint,omitempty"` // name of a compute provider
	InstanceTypes  []InstanceType    `cbor:"2,keyasint,omitempty"` // tried in order
	Image          string            `cbor:"3,keyasint,omitempty"`
	Command        []string          `cbor:"4,keyasint,omitempty" text:"verbatim"`
	Args           []string          `cbor:"5,keyasint,omitempty" text:"verbatim"`
	Env            map[string]string `cbor:"6,keyasint,omitempty" text:"verbatim"`
	CPUMillis      int32             `cbor:"7,keyasint,omitempty"`
	MemoryMiB      int32             `cbor:"8,keyasint,omitempty"`
	BandwidthMbps  int32             `cbor:"9,keyasint,omitempty"`
	Disks          []Disk            `cbor:"10,keyasint,omitempty"`
	Ports          []int32           `cbor:"11,keyasint,omitempty"`
	UserData       string            `cbor:"12,keyasint,omitempty" text:"verbatim"`
	Labels         map[string]string `cbor:"13,keyasint,omitempty" text:"verbatim"` // of the machine
	StopTimeout    time.Duration     `cbor:"14,keyasint,omitempty"`
	ProviderConfig []byte            `cbor:"15,keyasint,omitempty"` // canonical JSON object
	HostSelector   map[string]string `cbor:"16,keyasint,omitempty"` // labels that a host must have
	SecretEnv      map[string]string `cbor:"17,keyasint,omitempty"` // ids of secrets, by variable
	// ImagePullSecret is the id of the secret with USER:PASSWORD for the registry of Image.
	ImagePullSecret string `cbor:"18,keyasint,omitempty"`
	Files           []File `cbor:"19,keyasint,omitempty"`
}

// InstanceType is an acceptable machine type and the capacity that one machine
// provides.
type InstanceType struct {
	Type   string `cbor:"1,keyasint,omitempty"`
	Weight int32  `cbor:"2,keyasint,omitempty"`
}

// Disk is one disk of a machine.
type Disk struct {
	SizeGiB int32  `cbor:"1,keyasint,omitempty"`
	Type    string `cbor:"2,keyasint,omitempty"`
}
