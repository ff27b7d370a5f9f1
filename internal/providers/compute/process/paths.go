package process

import (
	"path/filepath"
	"regexp"

	"github.com/asctl/as/internal/providers"
)

// paths is the directory and the names in it:
//
//	.as/store              the store's id
//	.as/locks/NN           gates: one call at a time per instance
//	.as/addresses/A.B.C.D  symbolic link to the name of the instance that has it
//	.as/addresses/:PORT    the same for a dynamic port
//	.as/removed/INSTANCE   tombstone
//	.as/logs/INSTANCE.log  the last output of removed machines
//	.as/trash/…            directories on their way out
//	INSTANCE/lock          held by the starter, then by the command, for life
//	INSTANCE/machine.json  record: the specification and the highest fence
//	INSTANCE/run.json      which process it became
//	INSTANCE/exit.json     how the process ended, if a node saw it
//	INSTANCE/log           standard output and error
//	INSTANCE/token         by which the instance identifies itself to the service
//	INSTANCE/warm          see providers.MachineSpec.Warm
//	INSTANCE/work/         working directory
type paths string

const (
	internalDirectory = ".as"
	internalLocks     = "locks"
	internalAddresses = "addresses"
	internalRemoved   = "removed"
	internalLogs      = "logs"
	internalTrash     = "trash"

	recordFile = "machine.json"
	runFile    = "run.json"
	exitFile   = "exit.json"
	lockFile   = "lock"
	logFile    = "log"
	tokenFile  = "token"
	warmFile   = "warm"
	workFile   = "work"
)

func (p paths) internal(names ...string) string {
	return filepath.Join(append([]string{string(p), internalDirectory}, names...)...)
}

func (p paths) instance(instance string, names ...string) string {
	return filepath.Join(append([]string{string(p), instance}, names...)...)
}

func (p paths) store() string { return p.internal("store") }

func (p paths) tombstone(instance string) string { return p.internal(internalRemoved, instance) }

func (p paths) oldLog(instance string) string { return p.internal(internalLogs, instance+".log") }

// instanceName keeps instance ids inside the directory and apart from the provider's own names.
var instanceName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

func checkInstance(instance string) error {
	if !instanceName.MatchString(instance) {
		return providers.Errorf(providers.InvalidConfiguration, "instance id %q must be 1 to 63 lower-case letters, digits and hyphens, without a hyphen first", instance)
	}
	return nil
}
