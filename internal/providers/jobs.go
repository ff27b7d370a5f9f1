package providers

// JobSpec is what the machine of a job needs beside Command and Args, which have the job's command.
type JobSpec struct {
	// FreshImage makes Ensure pull the image's tag again, and fail if the pull does. A local image needs no pull.
	FreshImage bool
}

// Exit is how the command of a machine ended.
type Exit struct {
	Known bool
	Code  int32 // 128 + N after signal N
}

// JobRunner is implemented by compute providers that take MachineSpec.Job.
//
// The command of such a machine starts at most once, however often Ensure and Start are called, and by whichever node.
// Ensure, Start and List return a machine whose command has ended as STOPPED, with Exit and without an error. A command
// that cannot start makes Ensure or Start return Failed. The machine publishes no port and has no health check.
// While it runs, its Message names the entry point that got the command, if there is one.
// From Ensure on, ReadLog with Follow waits for the start, and its log ends with the command.
type JobRunner interface {
	RunsJobs()
}
