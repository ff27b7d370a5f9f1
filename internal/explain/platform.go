package explain

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/fsm"
)

// Kinds of findings about what only the administrator of a platform can repair.
const (
	KindLeftDisk           = "LEFT_DISK"
	KindListingIncomplete  = "LISTING_INCOMPLETE"
	KindLockedClone        = "LOCKED_CLONE"
	KindMachineUnreachable = "MACHINE_UNREACHABLE"
	KindProgramMissing     = "PROGRAM_MISSING"
)

var (
	lockedClone = phrasePattern(phrase.CloneIsLocked, 1)
	leftDisk    = phrasePattern(phrase.DiskIsLeft, 2)
	omitted     = phrasePattern(phrase.ListingsOmit, 1)
	noProgram   = phrasePattern(phrase.ProgramIsMissing, 1)
)

// platformRemedies has what helps against the errors of a platform. $1 and $2 are the values of the phrase.
var platformRemedies = []struct {
	pattern *regexp.Regexp
	advice  string
	command string
}{
	{
		pattern: phrasePattern(phrase.AddressesUsedUp, 0),
		advice: "enlarge `address-pool` of the provider on each node, or run fewer instances; " +
			"a refresh needs spare addresses, and copies of machines hold theirs",
	},
	{
		pattern: noProgram,
		advice:  "install $1 on each node, outside /home and /root, or give its absolute path as `program` in the file of commands",
	},
	{
		pattern: regexp.MustCompile(fmt.Sprintf(phrase.SpreadIsFull, `(\w+Group)`, `.+?`)),
		advice: "run fewer instances, or name another group in `providerConfig.$1`; " +
			"a refresh needs a free place in it, unless `maxHealthyPercent` is 100",
	},
	{
		pattern: phrasePattern(phrase.ServerIsUnknown, 1),
		advice: "look server $1 up at the cloud; the leader's log has the answers that AS gets, " +
			"and a file of commands needs a `notFound` that matches",
	},
	{
		pattern: omitted,
		advice:  "check that the provider's listing has all pages, zones and projects, and that server $1 has the label `as.cluster`",
	},
	{
		pattern: phrasePattern(phrase.TokenRefused, 0),
		advice:  "put a token that has not expired into `token` of the provider on each node, as USER@REALM!NAME=SECRET",
	},
	{
		pattern: phrasePattern(phrase.RightMissing, 0),
		advice:  "grant that right with `pveum acl modify`; a token with separated privileges needs it as well as its user",
		command: "pveum user token permissions USER@REALM NAME",
	},
	{
		pattern: phrasePattern(phrase.NoTemplate, 1),
		advice:  "correct `image` in the configuration, or create template $1 and add it to the provider's `pool`",
	},
	{
		pattern: phrasePattern(phrase.TwoTemplates, 1),
		advice:  "rename all but one of the node's templates that are named $1",
	},
	{
		pattern: phrasePattern(phrase.StorageFull, 2),
		advice:  "free space in storage $1 of node $2, or enlarge it",
	},
	{
		pattern: phrasePattern(phrase.NodeLacksRoom, 0),
		advice:  "lower `memoryMib`, free memory or add a node; `check-memory: false` lets the provider overcommit",
	},
	{
		pattern: phrasePattern(phrase.NodeIsSilent, 1),
		advice: "bring node $1 back; only if it is permanently lost, " +
			"delete the files of this cluster's machines in /etc/pve/nodes/$1/qemu-server",
	},
	{
		pattern: phrasePattern(phrase.GuestIsFrozen, 1),
		advice:  "after an io-error, free space in the storage of VM $1 or repair it; then resume the guest, or remove its instance",
		command: "qm resume $1",
	},
	{
		pattern: leftDisk,
		advice:  "the API token cannot delete a disk without its machine, so do that as root on node $1",
		command: "pvesm free $2",
	},
	{
		pattern: lockedClone,
		advice:  "no API token can delete VM $1 and its disk, so do that as root on the Proxmox node that has it",
		command: "qm config $1 | grep -x 'lock: clone' && qm unlock $1 && qm destroy $1 --destroy-unreferenced-disks 1",
	},
	{
		pattern: phrasePattern(phrase.MachineIsAway, 1),
		advice:  "put VM $1 back into the provider's `pool`, and check that the token has the right VM.Audit there",
	},
	{
		pattern: phrasePattern(phrase.MarkIsLost, 1),
		advice:  "put that line back, or shut VM $1 down and delete it when its work is done",
	},
	{
		pattern: phrasePattern(phrase.MachineIDTaken, 0),
		advice:  "the next instance gets another id; if this happens often, give the provider a wider range in `vmids`",
	},
}

func phrasePattern(words string, captured int) *regexp.Regexp {
	return regexp.MustCompile(phrase.Pattern(words, captured))
}

// platformCause returns the remedy for an error of a platform, if it has one.
func platformCause(message string) (cause, bool) {
	for _, row := range platformRemedies {
		if match := row.pattern.FindStringSubmatchIndex(message); match != nil {
			return cause{
				sentence: message,
				advice:   string(row.pattern.ExpandString(nil, row.advice, message, match)),
				command:  string(row.pattern.ExpandString(nil, row.command, message, match)),
			}, true
		}
	}
	return cause{}, false
}

// adviseOnPlatform gives the finding the remedy for an error of a platform, and reports whether there is one.
func (f *Finding) adviseOnPlatform(message string) bool {
	known, ok := platformCause(message)
	if ok {
		f.Advice = known.advice
		f.Command = cmp.Or(known.command, f.Command)
	}
	return ok
}

// PlatformFindings returns a finding for each of the problems that providers report, by provider.
func PlatformFindings(r fsm.Reader, problems map[string][]string) []Finding {
	f := &finder{Reader: r}
	for _, provider := range slices.Sorted(maps.Keys(problems)) {
		for _, problem := range problems[provider] {
			remedy, _ := platformCause(problem)
			found := Finding{
				Kind: KindMachineUnreachable, Severity: Warning, Resource: "cluster",
				Problem: "provider " + provider + ": " + problem,
				Next:    "such a machine is replaced only if it fails a health check, and its deletion may wait",
				Advice:  remedy.advice, Command: remedy.command,
			}
			if lockedClone.MatchString(problem) {
				found.Kind = KindLockedClone
				found.Next = "other launches go on"
			}
			if leftDisk.MatchString(problem) {
				found.Kind = KindLeftDisk
				found.Next = "this is shown for a day, also if you delete the disk"
			}
			if omitted.MatchString(problem) {
				found.Kind = KindListingIncomplete
				found.Next = "such servers keep serving, but AS notices their end late, and finds no stray server that listings omit"
			}
			if noProgram.MatchString(problem) {
				found.Kind = KindProgramMissing
				found.Next = "no machine of the provider is launched, checked or deleted"
			}
			f.add(found)
		}
	}
	return f.sorted()
}
