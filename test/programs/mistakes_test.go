package programs

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

// mistake is something that a team gets wrong in its first week. Its owner asks `asctl explain group`, and follows the
// advice.
type mistake struct {
	name   string
	right  setup
	make   func(*setup)
	latent bool // it only shows when the application is used

	cause string // a pattern for the first sentence
	field string // that the advice must name
	// logs is a pattern for the output of the advised command, if that only shows something. The owner then edits the
	// manifest or the secret. Any other command must be the whole remedy.
	logs string
}

var mistakes = []mistake{
	{
		name: "a wrong image", right: web, make: func(s *setup) { s.tag = "11" },
		cause: `programs:11.* cannot be pulled`, field: "image",
	},
	{
		name: "a wrong port", right: web, make: func(s *setup) { s.port = 8000 },
		cause: `Nothing accepts connections on port 8000.*another port`, field: "ports", logs: `0\.0\.0\.0:8080`,
	},
	{
		name: "a wrong listen address", right: web,
		make:  func(s *setup) { s.command = "gunicorn --bind 127.0.0.1:8080 needy:app" },
		cause: `Nothing accepts connections on port 8080.*127\.0\.0\.1`, field: "0.0.0.0", logs: `127\.0\.0\.1:8080`,
	},
	{
		name: "a wrong health path", right: web, make: func(s *setup) { s.healthPath = "/healthz" },
		cause: `health check.*GET /healthz answered 404`, field: "healthPath", logs: `Listening at`,
	},
	{
		name: "a wrong secret", right: web, make: useWrongPassword,
		cause: `exited with status 3.*invalid username-password pair`, field: "secretEnv", logs: `failed to boot`,
	},
	{
		name: "too little memory", right: web, make: useLittleMemory, latent: true,
		cause: `memory limit of 128 MiB`, field: "memoryMib",
	},
	{
		name: "RQ with a wrong secret", right: rq, make: useWrongPassword,
		cause: `exited with status 1.*invalid username-password pair`, field: "secretEnv", logs: `password pair`,
	},
	{
		name: "RQ with too little memory", right: rq, make: useLittleMemory, latent: true,
		cause: `memory limit of 128 MiB`, field: "memoryMib",
	},
	{
		name: "Celery with a wrong module", right: celery,
		make:  func(s *setup) { s.command = strings.Replace(s.command, "needy", "shop", 1) },
		cause: `exited with status 2.*No module named 'shop'`, field: "command",
		logs: `ModuleNotFoundError`,
	},
	{
		name: "Celery with too little memory", right: celery, make: useLittleMemory, latent: true,
		cause: `memory limit of 128 MiB`, field: "memoryMib",
	},
}

func useWrongPassword(s *setup) { s.password = "vT4qz81mKd" }

func useLittleMemory(s *setup) { s.memoryMib = 128 }

const (
	maxSilence = 90 * time.Second // from the mistake until explain names the cause
	maxRepair  = 90 * time.Second // from the remedy until the application works
)

var repairs = &table{title: "Time until explain names the cause; time from its remedy until the application works"}

func TestProgramsWithMistakesAreExplained(t *testing.T) {
	tier.Soak(t, "mistakes")
	needMachine(t)
	c := startClusterWithRegistry(t)
	lanes := newLanes()
	defer lanes.wait()
	start := func(name string, test func(*testing.T) string) {
		cell := repairs.cell(name, "seconds")
		lanes.run(t, name, program{}, func(t *testing.T) {
			cell.follow(t)
			cell.text = test(t)
		})
	}
	if tier.HasTurn(0, 3) {
		start("a database that is away for five minutes", func(t *testing.T) string { return loseDatabase(t, c) })
	}
	for _, m := range mistakes {
		start(m.name, func(t *testing.T) string { return m.run(t, c) })
	}
}

// run returns the text of the cell.
func (m mistake) run(t *testing.T, c *cluster) string {
	wrong := m.right
	m.make(&wrong)
	a := c.newApplication(t)
	a.apply(wrong)
	if m.latent {
		a.useInVain()
	}
	advice, silence := a.awaitCause(m.cause)
	if !strings.Contains(advice.Advice, m.field) {
		t.Errorf("the advice does not name %s: %s", m.field, advice.Advice)
	}
	out := a.follow(strings.Replace(advice.Command, "IMAGE", a.image(m.right), 1))
	if m.logs != "" {
		if !regexp.MustCompile(m.logs).MatchString(out) {
			t.Errorf("%s prints no match for %s:\n%s", advice.Command, m.logs, out)
		}
		a.apply(m.right)
	}
	return seconds(silence) + "; " + seconds(a.awaitWorking())
}

// loseDatabase stops the database of a site that serves. Nobody acts when it is back.
func loseDatabase(t *testing.T, c *cluster) string {
	a := c.newApplication(t)
	a.apply(web)
	a.awaitWorking()
	a.redis.stop()
	a.useInVain()
	back := time.After(5 * time.Minute)
	advice, silence := a.awaitCause(`exited with status 3.*Connection refused`)
	if out := a.follow(advice.Command); !strings.Contains(out, "Connection refused") {
		t.Errorf("%s does not show the error:\n%s", advice.Command, out)
	}
	<-back
	a.awaitCause(`exited with status 3.*Connection refused`)
	a.redis.start(t)
	return seconds(silence) + "; " + seconds(a.awaitWorking())
}

func seconds(d time.Duration) string { return d.Round(time.Second).String() }
