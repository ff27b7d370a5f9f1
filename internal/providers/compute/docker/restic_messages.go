package docker

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

// Exit codes of restic, and of the shell that starts it.
const (
	exitIncomplete    = 3
	exitNoRepository  = 10
	exitLocked        = 11
	exitWrongPassword = 12
	exitNoProgram     = 127
)

// restic repeats a request for 15 minutes, with pauses that double from 1 s. A run ends after maxFailures of one
// request, which takes about 15 s, or after maxFirstFailures of its first one. During an outage, it also waits for
// the outage timeout.
const (
	maxFailures      = 5
	maxFirstFailures = 3
	firstRequest     = "Stat(<config/>)"
)

const (
	inputWanted = "waiting for input"
	unreachable = "cannot reach the repository"
	// maxRemembered bounds the messages of one kind that a run keeps.
	maxRemembered = 1000
)

var (
	retryMessage = regexp.MustCompile(`^(\w+\(.*\)) returned error, retrying after \S+ (.*)`)
	lockHolder   = regexp.MustCompile(`already locked .*by PID \d+ on (\S*) by`)
	vanishedFile = regexp.MustCompile(`no such file or directory|changed type`)
	requestURL   = regexp.MustCompile(`\w+ "https?://[^"]*": `)
	urlPassword  = regexp.MustCompile(`://[^/:@]*:(.*)@`)
	noSnapshot   = regexp.MustCompile(`no matching ID|failed to (find|load) snapshot.*(not exist|no such file)`)
	// restic exits with 0 after these.
	skippedSnapshot = regexp.MustCompile(`^(Ignoring |could not load snapshots|unable to (modify the tags|remove .?snap))`)
	damagedData     = regexp.MustCompile(`(?i)ciphertext verification|invalid data|damaged|contains errors|too.short|` +
		`not found in (repo|index)|wrong data|hash does not match|<data/.*not exist|specified key does not exist|` +
		`range is not satisfiable|packs from index missing|index is not complete`)
)

// repositoryError is a kind of failure of restic.
type repositoryError string

func (e repositoryError) Error() string { return string(e) }

const (
	errBusy    repositoryError = "the repository is busy"
	errDamaged repositoryError = "data in the repository is damaged"
)

// diagnosis is what a message of restic means. It reports its backends' errors only as text.
type diagnosis struct {
	pattern *regexp.Regexp
	class   providers.Class
	meaning repositoryError
	isFinal bool // a repeat of the request does not help
}

// diagnoses are in the order in which they are tried.
var diagnoses = []diagnosis{
	{regexp.MustCompile(`(?i)bucket does not exist`), providers.NotFound, "the repository's bucket does not exist", true},
	{regexp.MustCompile(`(?i)bucket name |bucket is not valid`), providers.Failed, "the bucket's name is invalid", true},
	{
		regexp.MustCompile(`(?i)access key|signature we calculated|access denied|unauthorized|forbidden|` +
			`permission denied \(|no credentials found`),
		providers.Failed, "the repository refuses the credentials", true,
	},
	{
		regexp.MustCompile(`Host key verification failed|host key is known`),
		providers.Failed, "the credential SSH_KNOWN_HOSTS lacks the key of the repository's server", true,
	},
	{regexp.MustCompile(`x509: `), providers.Failed, "the repository's certificate is not trusted", true},
	{regexp.MustCompile(` /(volume|tmp)/.*no space left`), providers.Failed, "the host's disk is full", true},
	{
		regexp.MustCompile(`(?i)no space left|quota ?exceeded|insufficient storage|minimum free|cap exceeded`),
		providers.Failed, "the repository is full", true,
	},
	{ // 429 and 502 to 504. Of a response with a body, the S3 client reports only the text.
		regexp.MustCompile(`(?i)(service|temporarily|currently) ?unavailable|slow ?down|reduce your .*rate|too many requests|` +
			`unable to handle|(server|too) ?(is )?busy|no tomes available|bad gateway|gateway time|(response \(|error )503\b`),
		providers.Failed, errBusy, false,
	},
	{regexp.MustCompile(`dial tcp|ssh: connect to|Could not resolve`), providers.Failed, unreachable, false},
	{noSnapshot, providers.NotFound, "the repository has no such backup", false},
	{damagedData, providers.Failed, errDamaged, false},
	{regexp.MustCompile(`^Save\(`), providers.Failed, "the repository accepts no data, and may be full", false},
}

// diagnose returns the first diagnosis that fits one of the messages, with that message.
func diagnose(messages ...string) (d diagnosis, message string) {
	for _, d := range diagnoses {
		for _, message := range messages {
			if d.pattern.MatchString(message) {
				return d, message
			}
		}
	}
	return diagnosis{class: providers.Failed, meaning: "restic failed"}, strings.Join(messages, "; ")
}

// explain returns the error that messages of restic stand for.
func (r *repository) explain(messages ...string) error {
	d, message := diagnose(messages...)
	return providers.Errorf(d.class, "host %s: %w: %s", r.host, d.meaning, r.redact(message))
}

// redact removes the location and the credentials from a message.
func (r *repository) redact(message string) string {
	message = strings.ReplaceAll(message, r.settings.Location, "LOCATION")
	return r.mask.Apply(requestURL.ReplaceAllString(message, ""))
}

func maskOfSettings(settings providers.RepositorySettings) *providers.Mask {
	mask := &providers.Mask{}
	mask.Add(settings.Password)
	for _, variable := range settings.Credentials {
		_, value, _ := strings.Cut(variable, "=")
		mask.Add(value)
	}
	if match := urlPassword.FindStringSubmatch(settings.Location); match != nil {
		mask.Add(match[1])
	}
	return mask
}

// resticMessages follows the standard error of one run.
type resticMessages struct {
	*repository
	log        func(line string)
	abort      func(error)
	wantsInput chan struct{}
	askInput   func()

	failures    map[string][]time.Time // by request
	complaints  []string
	ignored     []string
	fatal       string
	holder      string // the hostname in another's lock
	hasVanished bool
	hasUnread   bool // a file that exists
}

func newResticMessages(r *repository, log func(string), abort func(error)) *resticMessages {
	m := &resticMessages{repository: r, log: log, abort: abort, failures: map[string][]time.Time{}}
	m.wantsInput = make(chan struct{})
	m.askInput = sync.OnceFunc(func() { close(m.wantsInput) })
	return m
}

func (m *resticMessages) read(text string) {
	if text == "subprocess sh: "+inputWanted {
		m.askInput()
		return
	}
	var report resticReport
	_ = json.Unmarshal([]byte(text), &report) // most messages are plain text
	text = cmp.Or(report.Error.Message, report.Message, text)
	if match := lockHolder.FindStringSubmatch(text); match != nil {
		m.holder = match[1]
	}
	text, _, _ = strings.Cut(text, "\nIs there a repository")
	text = strings.Join(strings.Fields(text), " ")
	if m.log != nil {
		m.log("restic: " + m.redact(text))
	}
	isAboutFile := report.Type == "error"
	switch retry := retryMessage.FindStringSubmatch(text); {
	case isAboutFile && vanishedFile.MatchString(text):
		m.hasVanished = true
	case isAboutFile:
		m.hasUnread = true
		m.complaints = remember(m.complaints, text)
	case retry != nil:
		m.countFailure(retry[1], retry[2])
	case strings.Contains(text, " operation successful after "):
		request, _, _ := strings.Cut(text, " operation ")
		delete(m.failures, request)
	case report.Type == "exit_error", strings.HasPrefix(text, "Fatal: "):
		m.fatal = strings.ReplaceAll(text, "Fatal: ", "")
	case skippedSnapshot.MatchString(text):
		m.ignored = remember(m.ignored, text)
	case strings.HasPrefix(text, "error while unlocking"):
		m.countFailure("remove a lock", text)
	default:
		m.complaints = remember(m.complaints, text)
	}
}

func remember(messages []string, text string) []string {
	if len(messages) == maxRemembered {
		return messages
	}
	return append(messages, text[:min(len(text), 1<<10)])
}

// countFailure ends the run unless a repeat of the request is worth the wait.
func (m *resticMessages) countFailure(request, cause string) {
	m.failures[request] = append(m.failures[request], time.Now())
	failures := m.failures[request]
	limit := maxFailures
	message := request + ": " + cause
	if request == firstRequest {
		limit = maxFirstFailures
		message = strings.TrimPrefix(cause, "Stat: ")
	}
	d, _ := diagnose(message)
	if d.meaning == errBusy {
		m.hasResponded.Store(true)
	}
	isOutage := d.meaning != errDamaged && d.class != providers.NotFound
	waits := isOutage && time.Since(failures[0]) < m.outageTimeout()
	isExhausted := len(failures) >= limit && !waits
	if d.isFinal || isExhausted {
		m.abort(m.explain(message))
	}
}

// outcome returns the error of a run that has exited.
func (m *resticMessages) outcome(code int32, allowsVanished bool) error {
	lacksOnlyVanished := code == exitIncomplete && m.hasVanished && !m.hasUnread
	switch {
	case code == 0, lacksOnlyVanished && allowsVanished:
		return nil
	case code == exitNoRepository:
		return providers.Errorf(providers.NotFound, "host %s: the repository does not exist", m.host)
	case code == exitLocked:
		return providers.Errorf(providers.Failed, "host %s: %w", m.host, lockedError{m.holder})
	case code == exitWrongPassword:
		return providers.Errorf(providers.Failed, "host %s: wrong password: the repository has another one", m.host)
	case code == exitNoProgram:
		return invalid("host %s: `backup.restic-image` %s has no restic in its PATH", m.host, m.settings.Image)
	case code == exitKilled:
		return providers.Errorf(providers.Failed, "host %s: restic was killed, perhaps for lack of memory", m.host)
	case m.fatal != "":
		return m.explain(append([]string{m.fatal}, m.complaints...)...)
	case len(m.complaints) > 0:
		return m.explain(m.complaints...)
	}
	return providers.Errorf(providers.Failed, "host %s: restic exited with code %d", m.host, code)
}
