package app

import (
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/sys/unix"
)

// A job has no input, and its output is a text log. Someone who pipes data through it, as through "docker compose run",
// gets the command's exit code although the data has not arrived. So asctl warns at each sign of that.

const (
	// safeLogSize is half of the smallest size at which engines commonly rotate a log. One that is followed through a
	// rotation may skip or repeat lines.
	safeLogSize = 5 << 20
	// logLineOverhead is what an engine stores with each line.
	logLineOverhead = 70
	// noticePrefix begins what a provider writes in place of output that it has not kept.
	noticePrefix = "[AS: "
)

const useExec = "; for data, use `asctl instance exec`"

// jobOutput is what has been printed of a job's log.
type jobOutput struct {
	size, lines int
	// hasReplacement is set by the character that stands for bytes which are no text.
	hasReplacement bool
	hasNotice      bool
}

func (o *jobOutput) add(text string) {
	o.size += len(text)
	o.lines += strings.Count(text, "\n")
	o.hasReplacement = o.hasReplacement || strings.ContainsRune(text, utf8.RuneError)
	o.hasNotice = o.hasNotice || strings.Contains(text, noticePrefix)
}

// flaw returns why the output may differ from what the command wrote, or "".
func (o *jobOutput) flaw() string {
	switch {
	case o.hasNotice:
		return "only a part of the output was kept"
	case o.hasReplacement:
		return "the output is a text log, which has replaced binary data"
	case o.size+o.lines*logLineOverhead > safeLogSize:
		return "the output is a log, which may lose or repeat lines at this size"
	}
	return ""
}

// warnOfFlaw warns if the output has gone to a file or a program, and may differ from what the command wrote.
func (a *App) warnOfFlaw(o *jobOutput) {
	isSaved := !a.OutTerminal && !a.Flags.FormatGiven
	if flaw := o.flaw(); flaw != "" && isSaved {
		a.Note("warning: %s%s", flaw, useExec)
	}
}

// WarnOfUnreadInput warns if data waits on standard input. It reads none, since that may be the rest of a script.
func (a *App) WarnOfUnreadInput() {
	if in, isFile := a.In.(*os.File); isFile && hasData(in) {
		a.Note("warning: a job has no standard input, so the command has not got yours%s", useExec)
	}
}

func hasData(f *os.File) bool {
	info, err := f.Stat()
	switch {
	case err != nil:
		return false
	case info.Mode().IsRegular():
		return info.Size() > 0
	case info.Mode()&os.ModeNamedPipe == 0:
		return false
	}
	polled := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLIN}}
	_, err = unix.Poll(polled, 0)
	return err == nil && polled[0].Revents&unix.POLLIN != 0
}
