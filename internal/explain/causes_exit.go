package explain

import "regexp"

// What programs, and the engine that starts them, write before they exit.
var (
	unreachable = regexp.MustCompile(`\b(ECONNREFUSED|ENOTFOUND)\b|(?i)connection ?refused|ConnectionError|timed out|` +
		`(could not|can.?t|cannot|unable to|failed to) (connect|translate host)|no route to host|service not known`)
	// A rejected login is no outage, although it may read like one.
	rejected = regexp.MustCompile(`(?i)password|authentication|access denied`)
	// The file exists, or the container would not have started. What is missing is its interpreter.
	noInterpreter = regexp.MustCompile(`^"(exec \S+|standard_init_linux\S+ exec user process caused):? .*no such file`)
	wrongFormat   = regexp.MustCompile(`exec format error`)
	fullHeap      = regexp.MustCompile(`heap out of memory|OutOfMemoryError|Allowed memory size`)
	missingModule = regexp.MustCompile(`No module named|Cannot find module|cannot load such file|module \S+ was not found`)
)

// lacksDependency reports whether the program has exited because it could not reach a service.
func (f failure) lacksDependency() bool {
	return f.origin == fromProgram && unreachable.MatchString(f.output) && !rejected.MatchString(f.output)
}

// exited takes the advice from the program's output.
func exited(f failure, values []string) cause {
	status, rest := values[0], values[1]
	c := cause{sentence: f.withOutput("the program exited with status " + status + rest), command: f.logsCommand()}
	switch {
	case status == "0":
		c.advice = "keep the program in the foreground, or run it as a job if it is meant to end; see " +
			f.field("command")
	case noInterpreter.MatchString(f.output):
		c.advice = "give the script Unix line ends (LF, not CRLF), and check that the image has the interpreter " +
			"that its first line names; a binary may lack its C library"
	case wrongFormat.MatchString(f.output):
		c.advice = "build the image for the hosts' CPU, for example with `--platform linux/amd64`; " +
			"a script needs a first line such as `#!/bin/sh`"
	case fullHeap.MatchString(f.output):
		c.advice = "raise the runtime's own limit, such as `--max-old-space-size` or `-Xmx`, and with it " +
			f.field("memoryMib")
	case missingModule.MatchString(f.output):
		c.advice = "add the module to the image, or correct its name in the arguments or " + f.field("command")
	case f.lacksDependency():
		c.advice = "start the service that the program connects to, such as its database; if that runs, " +
			"correct its address in " + f.variables()
	default:
		c.advice = "read the program's log; if a setting is missing or wrong, correct " + f.variables()
	}
	return c
}
