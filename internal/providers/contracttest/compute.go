package contracttest

import (
	"testing"

	"github.com/asctl/as/internal/providers"
)

// ComputeFixture is a fresh, empty place for machines and the means to look at them without the provider. The machines
// need not survive the test; clean up with t.Cleanup. The functions fail the test that the fixture was made for.
type ComputeFixture struct {
	// Provider is the provider under test.
	Provider providers.Compute
	// Spec returns a specification whose machine runs until it is stopped. The tests set cluster and epoch.
	Spec func(instance string) providers.MachineSpec
	// Machines is the number of machines that run at once in the test of many.
	Machines int
	// Invalid has specifications that ValidateSpec must refuse.
	Invalid []providers.MachineSpec
	// Crash ends a running machine without a call of the provider. If it is nil, the tests that need it are skipped.
	Crash func(instance string)
	// PowerOn starts a machine that is off, without a call of the provider. Only Cloud needs it.
	PowerOn func(instance string)
	// Reopen returns another node's provider on the same machines. If it is nil, the nodes share no machines, and the
	// tests that need it are skipped.
	Reopen func() providers.Compute
	// Outside makes a running machine without an instance and returns the platform's id of it. If it is nil, Compute skips
	// the tests of providers.Adopter.
	Outside func() (machineID string)
	// Runs reports whether the machine with the platform's id runs.
	Runs func(machineID string) bool
	// Describe returns what the platform has of a machine, such as its labels. Only Cloud needs it.
	Describe func(machineID string) string
	// Print has a machine write to its console, and returns the last line. Cloud needs it if the provider has consoles.
	Print func(machineID string) (line string)
	// Work has a machine use some of all that is measured. Cloud needs it if the provider has metrics.
	Work func(machineID string)
	// Spread creates a group that spreads machines and has one free place. Cloud needs it if the provider has a key for that.
	Spread func() (name string)
	// Undated says that the platform does not know when the machines of Outside were made.
	Undated bool
	// AddressAtEnsure says that Ensure already returns the machine's address.
	AddressAtEnsure bool
}

// Compute tests the contract of providers.Compute. fresh returns an empty fixture for each test.
func Compute(t *testing.T, fresh func(t *testing.T) ComputeFixture) {
	for _, test := range computeTests {
		t.Run(test.name, func(t *testing.T) { test.run(t, computeCase{ComputeFixture: fresh(t)}) })
	}
	testSignaller(t, fresh)
}

var computeTests = []struct {
	name string
	run  func(T, computeCase)
}{
	{"a valid specification is accepted, an invalid one refused with a message", specIsValidated},
	{"every instance type that is offered is accepted", offersAreAccepted},
	{"Ensure makes a machine and does not start it", ensureCreates},
	{"Ensure again returns the same machine", ensureIsIdempotent},
	{"Ensure of a started machine leaves it running", ensureLeavesRunning},
	{"Start runs the machine, and again returns the same one", startIsIdempotent},
	{"Start of a machine that was never made is NotFound", startOfMissing},
	{"a machine that ended is STOPPED and not started again", endedStaysStopped},
	{"a machine that crashed is STOPPED and not started again", crashedStaysStopped},
	{"EnsureAll and StartAll return a result for each machine", batchesHaveResults},
	{"Stop returns when the machine no longer runs", stopStops},
	{"Stop of a created, stopped, missing or removed machine succeeds", stopIsIdempotent},
	{"Remove takes the machine off the list", removeRemoves},
	{"Remove ends a running machine", removeEndsRunning},
	{"Remove of a missing machine succeeds", removeIsIdempotent},
	{"Remove of a machine never made still prevents it", removePreventsEnsure},
	{"Ensure and Start after Remove are StaleEpoch, whatever the epoch", removedStaysRemoved},

	{"a lower epoch is refused by every call and changes nothing", lowerEpochIsRefused},
	{"the epoch is kept by each call that was accepted", acceptedEpochIsKept},
	{"one machine's epoch says nothing about another's", epochsArePerMachine},
	{"the epoch outlives the machine", epochOutlivesRemove},
	{"epochs start over when the state is restored", restoredStateStartsOver},
	{"an earlier incarnation is refused, whatever its epoch", earlierIncarnationChangesNoMachine},
	{"another cluster sees and touches nothing of ours", clustersAreApart},

	{"an empty place lists nothing and names its store", emptyListing},
	{"List returns every machine as it is", listAnswersAll},
	{"List has a machine that stays while others come and go", listWhileOthersChange},
	{"many machines run at once, and List has each once", manyAreListed},
	{"every machine has addresses or endpoints of its own", endpointsAreDistinct},
	{"an ended context is an error", endedContext},

	{"a call that was interrupted can be repeated", interruptedCallsAreRepeated},
	{"another node sees the same store and machines", nodesShareMachines},
	{"another node finishes what one began", nodesFinishEachOther},
	{"many calls at once make one machine", concurrentEnsureStart},

	{"Inspect of an unknown machine is NotFound", inspectOfMissing},
	{"Inspect returns a machine without an instance", inspectOfOutside},
	{"Inspect returns the instance of a machine", inspectOfOurs},
	{"Adopt puts our mark on a machine", adoptMarks},
	{"Adopt again returns the same machine", adoptIsIdempotent},
	{"Adopt of another instance's machine is Conflict", adoptOfTaken},
	{"Adopt for an instance with another machine is Conflict", adoptForHolder},
	{"Adopt of an unknown machine is NotFound", adoptOfMissing},
	{"Adopt of a machine of another time is NotFound", adoptOfSuccessor},
	{"Stop and Remove end an adopted machine", adoptedIsEnded},
	{"an adopted machine that crashed is STOPPED", adoptedCrashes},
	{"Release leaves an adopted machine running and takes it off the list", releaseLetsGo},
	{"Release leaves a machine that we made running", releaseOfMade},
	{"after Release no call does anything to the machine", releasedIsOutOfReach},
	{"Release of a missing machine prevents Ensure and Adopt", releasePreventsAdopt},
	{"a released machine can be adopted for another instance", releasedIsAdopted},
	{"a released machine keeps its address to itself", releasedKeepsAddress},
	{"a lower epoch neither adopts nor releases", lowerEpochNeitherAdoptsNorReleases},
	{"another cluster does not adopt our machine", clustersDoNotAdopt},
	{"another node finishes adopting and releasing", nodesShareAdoption},
	{"of many that adopt a machine one gets it", concurrentAdopt},
	{"Remove against Start leaves nothing running", concurrentRemoveStart},

	{"Park keeps a machine until Resume", parkKeepsTheMachine},
	{"a parked machine has no usage", parkedUsesNoCPU},
	{"Stop and Remove end a parked machine for good", parkedIsEnded},
	{"Park and Resume leave machines that do not run", parkOfOthers},
	{"a machine that crashed is not resumed", crashedIsNotResumed},
	{"a lower epoch neither parks nor resumes", lowerEpochDoesNotPark},
	{"another node resumes a parked machine", nodesShareParked},
	{"Watch tells that a machine has ended", watchNoticesCrashes},
}
