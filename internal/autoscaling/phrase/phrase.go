// Package phrase has the parts of providers' messages from which explanations derive their advice.
//
// A provider reports text, because plugins and other programs write some of it, and because secrets are masked in it.
// So these parts stand in for codes: the writer and the reader use the same constant. Records keep the text, so a
// phrase never changes, and a new wording is a new phrase.
package phrase

import (
	"regexp"
	"strings"
)

// Why a machine has ended.
const (
	LastOutput   = "; last output: "
	OutOfMemory  = "; out of memory"
	HostRanOut   = ": the host ran out"
	ForeignImage = "the image is for %s, but host %s is %s: "
)

// Why an image cannot be had.
const (
	PullFailed     = "host %s: pull %s: "
	LoadFailed     = "host %s: load %s: "
	LayerLost      = "the nodes no longer have it"
	LookupFailed   = "host %s: look up %s: "
	NotBuiltFor    = "image %s is not built for %s"
	MalformedLogin = "secret %s must be USER:PASSWORD"
	RateLimit      = "rate limit"
	UnknownImage   = "the registry does not have it"
)

// Why a health check fails.
const (
	Answered = "GET %s answered "
	NoAnswer = "no answer"
)

// AddressesUsedUp is why an instance gets no address.
const AddressesUsedUp = "address pool %s is used up"

// SpreadIsFull is why a machine cannot join the group that a key of provider_config names.
const SpreadIsFull = "%s %s is full"

// Why Proxmox VE cannot create, show or delete a machine.
const (
	TokenRefused   = "Proxmox refuses the API token"
	RightMissing   = "the API token lacks the right %s on %s"
	NoTemplate     = "no template is named %s"
	TwoTemplates   = "several templates are named %s"
	StorageFull    = "storage %s of node %s is full"
	NodeLacksRoom  = "node %s has too little free memory"
	NodeIsSilent   = "Proxmox node %s does not respond"
	CloneIsLocked  = "an interrupted clone has left VM %s locked"
	MachineIsAway  = "VM %s exists, but the API token does not see it"
	MarkIsLost     = "VM %s has lost the line `as-machine:` of its notes, and is left alone"
	MachineIDTaken = "VMID %s belongs to another machine"
	GuestIsFrozen  = "the guest of VM %s is frozen"
	DiskIsLeft     = "a deletion on node %s has left disk %s behind"
)

// What is wrong with the answers of a cloud.
const (
	ServerIsUnknown = "for five minutes or more, the cloud has not said whether server %s exists"
	ListingsOmit    = "listings keep omitting server %s, which exists"
)

// ProgramIsMissing is why a provider cannot run the commands of its file.
const ProgramIsMissing = "the program %s is not installed, or the node may not run it"

// OtherStore is what a provider that has lost its data responds from.
const OtherStore = "another or empty store"

// Pattern returns a regular expression for the phrase. Each value is one word, and only the last ones are captured.
func Pattern(phrase string, captured int) string {
	pattern := regexp.QuoteMeta(phrase)
	pattern = strings.Replace(pattern, "%s", `\S+`, strings.Count(pattern, "%s")-captured)
	return strings.ReplaceAll(pattern, "%s", `(\S*\w)`)
}
