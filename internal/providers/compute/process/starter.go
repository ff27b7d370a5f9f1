package process

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
)

// starterArgument is the first argument that makes this program a starter.
const starterArgument = "__start-instance"

// reportDescriptor is the pipe on which the starter reports why it did not become the command. exec closes it.
const reportDescriptor = 3

// starterPatience is how long a starter waits for the lock of its instance. Another starter holds it only for
// milliseconds, until its record is written.
const starterPatience = 10 * time.Second

// IsStarter reports whether the program was executed to become an instance. main must check it first.
func IsStarter(args []string) bool { return len(args) > 1 && args[1] == starterArgument }

// RunStarter becomes the command of the instance that the arguments name. It does not return: if it fails, it reports
// the error to its parent and exits.
func RunStarter(args []string) { os.Exit(runStarter(args, func(string) {})) }

func runStarter(args []string, step func(string)) int {
	s, err := parseStarter(args, step)
	if err == nil {
		err = closeOnExec()
	}
	if err == nil {
		err = s.become()
	}
	// The parent may be dead. The record then has everything that can be known.
	_ = json.NewEncoder(os.NewFile(reportDescriptor, "report")).Encode(report{
		Class:   providers.ClassOf(err),
		Message: err.Error(),
	})
	return 1
}

// report is the error of a starter.
type report struct {
	Class   providers.Class `json:"class"`
	Message string          `json:"message"`
}

// starter is one attempt to become an instance's command. It does not depend on the process that forked it.
type starter struct {
	paths       paths
	instance    string
	incarnation string
	epoch       uint64
	step        func(string)
	secrets     map[string]providers.Secret // in the parent only
}

func (s starter) args() []string {
	return []string{string(s.paths), s.instance, s.incarnation, strconv.FormatUint(s.epoch, 10)}
}

func parseStarter(args []string, step func(string)) (starter, error) {
	if len(args) != 6 {
		return starter{}, fmt.Errorf("a starter needs 4 arguments, got %d", len(args)-2)
	}
	epoch, err := strconv.ParseUint(args[5], 10, 64)
	return starter{paths: paths(args[2]), instance: args[3], incarnation: args[4], epoch: epoch, step: step}, err
}

// become returns only if it fails. The lock makes sure that only one of two starters becomes the process: the one that
// holds the lock and finds no record writes one and executes the command. The command keeps the lock, so a later starter
// always finds the record.
func (s starter) become() error {
	s.step("starter begun")
	lock, err := s.lock()
	if err != nil {
		return err
	}
	s.step("starter locked")
	r, err := s.permission()
	if err != nil {
		return err
	}
	if err := r.takeSecrets(); err != nil {
		return err
	}
	file, err := findCommand(r.Spec.Command[0], pathVariable(r.Spec))
	if err == nil {
		err = checkAllowed(r.Allowed, file)
	}
	if err != nil {
		return notRunnable(r.Spec, invalid("start %s: %w", s.instance, err))
	}
	if err := s.settle(); err != nil {
		return asFailed(err, "start %s", s.instance)
	}
	if err := r.joinGroup(); err != nil {
		return asFailed(err, "start %s: limit its CPU and memory", s.instance)
	}
	self, err := ownIdentity()
	if err != nil {
		return asFailed(err, "start %s", s.instance)
	}
	err = writeJSON(s.paths.instance(s.instance, runFile), run{identity: self, Epoch: s.epoch, StartTime: time.Now().UTC()})
	if err != nil {
		return asFailed(err, "start %s", s.instance)
	}
	s.step("starter recorded")
	err = s.execute(&r, lock, file)
	runtime.KeepAlive(lock) // otherwise a finalizer could close it before exec
	message := fmt.Sprintf("cannot execute %s: %v", file, err)
	_ = writeOnce(s.paths.instance(s.instance, exitFile), exit{PID: self.PID, Message: message, Time: time.Now().UTC()})
	return notRunnable(r.Spec, providers.Errorf(execClass(err), "start %s: cannot execute %s: %w", s.instance, file, err))
}

// execute returns only if the command does not start.
func (s starter) execute(r *record, lock *os.File, file string) error {
	spec := r.launchSpec()
	args, env := arguments(spec), environment(spec, r.Address, s.paths.instance(s.instance, tokenFile))
	if isSupervised(spec) {
		return s.supervise(r.RunAs, lock, file, args, env)
	}
	// From here on the command holds the lock's descriptor.
	if _, err := unix.FcntlInt(lock.Fd(), unix.F_SETFD, 0); err != nil {
		return err
	}
	if err := r.RunAs.become(); err != nil {
		return err
	}
	return unix.Exec(file, args, env)
}

// execClass tells a file that can never be executed from a host that cannot execute it now.
func execClass(err error) providers.Class {
	for _, never := range []error{unix.ENOENT, unix.EACCES, unix.EPERM, unix.ENOEXEC, unix.ENOTDIR, unix.E2BIG, unix.EISDIR} {
		if errors.Is(err, never) {
			return providers.InvalidConfiguration
		}
	}
	return providers.Failed
}

func asFailed(err error, format string, args ...any) error {
	return providers.Errorf(providers.Failed, format+": %w", append(args, err)...)
}
