// Package lastwords finds the line in which a program says why it has failed.
package lastwords

import (
	"regexp"
	"slices"
	"strings"
)

// longest is the number of bytes that are kept of the line.
const longest = 300

// epilogue matches what runtimes and servers print after an error, and what says nothing about its cause.
var epilogue = regexp.MustCompile(strings.Join([]string{
	`^(\s|$)`, // a frame of a stack trace, or the continuation of a message
	// Python, gunicorn and uvicorn
	`^(Traceback \(|During handling of the above|The above exception)`,
	`Worker exiting|Worker failed to boot|App failed to load|Shutting down: Master|Booting worker`,
	`Worker \(pid:\d+\) (exited|was sent SIGTERM)|Worker with pid \d+ was terminated due to signal 15`,
	`Application startup failed`,
	// Node.js and npm
	`^([}\]]$|Emitted 'error' event|Node\.js v\d|npm (ERR!|error|notice))`,
	`^(-+ Native stack trace -+$|\d+: 0x)`,
	// Go
	`^(goroutine \d+ |created by |\[signal |exit status \d+$|[\w./*()\[\]-]+\([^()]*\)$)`,
	// Rust, and PHP
	`^(note: run with |Stack trace:$|#\d+ )`,
}, "|"))

var soundsLikeAnError = regexp.MustCompile(
	`(?i)error|exception|panic|fatal|fail|cannot|can't|could not|unable|refused|denied|invalid|not found|no such`)

// Of returns the line of a program's output that a person would quote, or "" if there is no output. That is the last
// line, unless a stack trace or a server's messages about its shutdown follow an error. An error that ordinary output
// follows is not quoted, since the program has outlived it.
func Of(output string) string {
	lines := strings.FieldsFunc(strings.TrimSpace(output), endsLine)
	if len(lines) == 0 {
		return ""
	}
	chosen := lines[len(lines)-1]
	for _, line := range slices.Backward(lines) {
		line = strings.TrimSuffix(line, "\r") // of a terminal
		if epilogue.MatchString(line) {
			continue
		}
		if soundsLikeAnError.MatchString(line) {
			chosen = line
		}
		break
	}
	return chosen[:min(len(chosen), longest)]
}

// endsLine also accepts the zeros in place of the discarded start of a log file.
func endsLine(r rune) bool { return r == '\n' || r == 0 }
