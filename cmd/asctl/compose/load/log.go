package load

import (
	"io"
	"regexp"
	"sync"

	"github.com/sirupsen/logrus"
)

// logInUse lets one load at a time have logrus's global logger, to which compose-go writes its warnings.
var logInUse sync.Mutex

// capturedLog collects the warnings of compose-go, which may quote a secret, and keeps them from standard error.
type capturedLog struct {
	messages []string
	// unset has the variables that were found not to be set since the last takeUnset.
	unset []string

	hooks logrus.LevelHooks
	out   io.Writer
}

func captureLog() *capturedLog {
	logInUse.Lock()
	logger := logrus.StandardLogger()
	l := &capturedLog{out: logger.Out}
	hooks := logrus.LevelHooks{}
	hooks.Add(l)
	l.hooks = logger.ReplaceHooks(hooks)
	logger.SetOutput(io.Discard)
	return l
}

func (l *capturedLog) release() {
	logrus.StandardLogger().ReplaceHooks(l.hooks)
	logrus.SetOutput(l.out)
	logInUse.Unlock()
}

// Levels implements logrus.Hook.
func (l *capturedLog) Levels() []logrus.Level { return logrus.AllLevels }

var notSet = regexp.MustCompile(`^The "(.*)" variable is not set`)

// Fire implements logrus.Hook.
func (l *capturedLog) Fire(entry *logrus.Entry) error {
	if m := notSet.FindStringSubmatch(entry.Message); m != nil {
		l.unset = append(l.unset, m[1])
	} else {
		l.messages = append(l.messages, entry.Message)
	}
	return nil
}

func (l *capturedLog) takeUnset() []string {
	unset := l.unset
	l.unset = nil
	return unset
}
