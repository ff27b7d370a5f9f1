package providers

import "context"

// CommandRunner is implemented by compute providers that run the command of a job in a running machine. Unlike a
// session of an Executor, such a command outlives the call and the node that started it.
type CommandRunner interface {
	// CreateCommand prepares the command, starts nothing, and returns its ID. It returns Failed if Alone forbids it.
	CreateCommand(ctx context.Context, fence Fence, c Command) (string, error)
	// StartCommand starts the command with c.ID at most once, however often it is called, and by whichever node.
	StartCommand(ctx context.Context, fence Fence, c Command) (CommandStatus, error)
	// InspectCommand asks the platform about the command with c.ID.
	InspectCommand(ctx context.Context, c Command) (CommandStatus, error)
	// SignalCommand tries to send SIGTERM, or with kill SIGKILL, to the command and its children. Only InspectCommand
	// tells whether that has worked.
	SignalCommand(ctx context.Context, c Command, kill bool) error
	// ReadCommandLog returns the last lines (tail < 0: all) of the output that is kept so far, or NotFound.
	ReadCommandLog(ctx context.Context, c Command, tail int) (Log, error)
}

// Command is the command of a job in the machine of an instance.
type Command struct {
	Job, Host, Instance string
	ID                  string // from CreateCommand
	Args                []string
	// Alone forbids the command while the machine runs another one with the same Args.
	Alone bool
	// User and WorkingDir are those of the machine's program if empty. Env and Secrets add to its environment.
	User, WorkingDir string
	Env              map[string]string
	// Secrets are set for CreateCommand, and for StartCommand, which masks their values in the output.
	Secrets map[string]Secret
}

// CommandState is what the platform knows of a command.
type CommandState uint8

// The states of a command, in order of life.
const (
	CommandCreated CommandState = iota + 1
	CommandRunning
	CommandExited
	CommandGone // it does not run, and the platform has forgotten whether it did
)

// CommandStatus is the state of a command. Message says why one that has exited did not succeed.
type CommandStatus struct {
	State   CommandState
	Exit    Exit // not Known if the command could not start
	Message string
}
