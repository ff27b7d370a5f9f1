package main

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/sys/units"
)

const repository = "../.."

func read(t *testing.T, directory string) string {
	text, err := os.ReadFile(filepath.Join(directory, pageName))
	must(t, err)
	return string(text)
}

func TestThePageIsCurrent(t *testing.T) {
	directory := t.TempDir()
	must(t, write(repository, directory))
	if read(t, directory) != read(t, repository+"/docs/reference") {
		t.Errorf("docs/%s is not current: run tools/generate.sh", pageName)
	}
}

func TestAFieldNeedsAMeaningADefaultAndAnExample(t *testing.T) {
	withoutField := strings.Replace(exampleFile, "  rebalanceDelay: 15m\n", "", 1)
	for _, c := range []struct{ comment, examples, want string }{
		{"", exampleFile, "no comment"},
		{"0 to 24 h, default 5 min.", exampleFile, "no comment"},
		{"How long it waits.", exampleFile, "neither a default"},
		{"How long it waits. Default 5 min.", withoutField, "no document"},
	} {
		comments, err := readComments(repository)
		must(t, err)
		comments["autoscaling.v1.Group.rebalance_delay"] = c.comment
		_, err = describeKinds(comments, c.examples)
		if err == nil || !regexp.MustCompile("^Group.rebalanceDelay .*"+c.want).MatchString(err.Error()) {
			t.Errorf("%q: got %v, want an error with %q", c.comment, err, c.want)
		}
	}
}

func TestACommentIsTakenApart(t *testing.T) {
	for comment, want := range map[string]facts{
		"Time limit; 0.1 to 300 s, default 5 s. It is short.": {
			meaning: "Time limit. It is short.", limits: "0.1 to 300 s", byDefault: "5 s",
		},
		"Required. The program; no shell is involved.": {
			meaning: "The program; no shell is involved.", required: true,
		},
		"Paths; at most 10. Unset: the cooldown.": {meaning: "Paths.", limits: "at most 10", byDefault: "the cooldown"},
	} {
		if got := takeApart(comment); got != want {
			t.Errorf("%q: got %+v, want %+v", comment, got, want)
		}
	}
}

// TestTheServerAgreesWithThePage applies the page's examples, and then tries each default and each range's ends.
func TestTheServerAgreesWithThePage(t *testing.T) {
	n := startNode(t)
	var blocks []string
	fenced := regexp.MustCompile("(?s)```yaml\n(.*?)```")
	for _, block := range fenced.FindAllStringSubmatch(read(t, repository+"/docs/reference"), -1) {
		blocks = append(blocks, block[1])
	}
	examples := n.localize(strings.Join(blocks, "---\n"))
	documents, err := manifest.Parse(pageName, []byte(examples), command.ManifestKinds())
	must(t, err)
	if want := strings.Count(exampleFile, "kind: "); len(documents) != want {
		t.Fatalf("the page has %d documents, want %d", len(documents), want)
	}
	for _, d := range documents {
		if d.Notes != nil {
			t.Errorf("%s has warnings: %v", d, d.Notes)
		}
	}
	for _, secret := range []string{"registry", "shop-db", "shop-key", "team-url",
		"redis-password", "jobs-dsn", "source-url", "source-login", "source-token", "smtp"} {
		must(t, n.asctl("user:password", "secret", "set", secret))
	}
	must(t, n.asctl("whsec_YW4gZXhhbXBsZSwgbm90IGEgc2VjcmV0IQ==", "secret", "set", "team-signing"))
	must(t, n.asctl(pauseGroups(examples), "apply", "-f", "-"))

	comments, err := readComments(repository)
	must(t, err)
	kinds, err := describeKinds(comments, n.localize(exampleFile))
	must(t, err)
	for _, k := range kinds {
		for _, table := range k.Tables {
			for _, r := range table.Rows {
				name := table.Title + "." + r.Name
				checkDefault(t, n, name, r)
				checkRange(t, n, name, r)
			}
		}
	}
}

// pauseGroups keeps the groups from launching, so that the node contacts no simulated machine's address.
func pauseGroups(examples string) string {
	const paused = "  paused: true\n"
	head := regexp.MustCompile(`kind: Group\n.*\nspec:\n`)
	return head.ReplaceAllString(strings.ReplaceAll(examples, paused, ""), "${0}"+paused)
}

// untriedDefaults are the fields whose default a dry run of an update cannot show.
var untriedDefaults = []string{
	// The server stores them as unset, and fills in the default where it uses them.
	"Configuration.files.mode", "Group.rebalanceDelay", "Group.balancers.concurrency", "Group.balancers.affinity",
	"Group.rollout.preDeploy.timeout", "Rule.targetTracking.timeZone", "Rule.latency.timeZone",
	"NotificationTarget.webhook.format", "Group.backup.method", "Group.backup.timeZone", "Group.backup.try", "Group.backup.mayShrink",
	"MetricSource.sql.timeout", "MetricSource.httpJson.timeout", "MetricSource.prometheus.timeout", "Rule.load.period",
	// The default is another field.
	"Group.desiredCapacity", "AlarmTask.datapointsToAlarm", "Group.rollout.probePath",
	// Another field of the example rules the default out.
	"Group.rollout.onChange", "Rule.maxScaleIn.count", "Rule.maxScaleIn.percent", "Rule.whenBlind.policy",
	"Rule.whenBlind.capacity", "AlarmTask.evaluationPeriods",
}

var defaultValue = regexp.MustCompile("^`([^`]+)`")

// checkDefault compares what the server stores without the field with what it stores for the page's default.
func checkDefault(t *testing.T, n *node, name string, r row) {
	omitted, omittedErr := n.try(r, "")
	if r.Default == "required" && omittedErr == nil {
		t.Errorf("%s is not required", name)
	}
	value := defaultValue.FindStringSubmatch(r.Default)
	if value == nil || slices.Contains(untriedDefaults, name) {
		return
	}
	explicit, err := n.try(r, value[1])
	if omittedErr != nil || err != nil {
		t.Errorf("%s: without it: %v; with %s: %v", name, omittedErr, value[1], err)
	} else if field := r.path[0]; !reflect.DeepEqual(omitted[field], explicit[field]) {
		t.Errorf("%s: without it, %s is %v; with %s, it is %v", name, field, omitted[field], value[1], explicit[field])
	}
}

// conflictingEnds are ends of ranges that another field of the examples rules out.
var conflictingEnds = []string{
	"Configuration.instanceTypes.weight 999", "Group.minSize 1000000", "Group.maxSize 0", "Group.desiredCapacity 0",
	"Group.desiredCapacity 1000000", "Group.launchTimeout 1s", "Group.healthCheck.probe.port 65535",
	"Group.balancers.port 65535", "Group.maintenance.minHealthyPercent 0", "Rule.maxScaleIn.count 0",
	"Rule.maxScaleIn.percent 0", "AlarmTask.evaluationPeriods 1", "ScheduledTask.capacity.minSize 1000000",
	"ScheduledTask.capacity.maxSize 0", "ScheduledTask.capacity.desiredCapacity 0",
	"ScheduledTask.capacity.desiredCapacity 1000000",
}

var rangeEnds = regexp.MustCompile(`^(?:(-?[\d.]+[a-z]*)|up) to ([\d.]+[a-z]*)(?:$|,)`)

// checkRange checks that the server accepts both ends of a range, and refuses the values beyond them.
func checkRange(t *testing.T, n *node, name string, r row) {
	ends := rangeEnds.FindStringSubmatch(r.Range)
	if ends == nil {
		return
	}
	for direction, end := range map[int]string{-1: ends[1], +1: ends[2]} {
		if end == "" {
			continue
		}
		if _, err := n.try(r, end); err != nil && !slices.Contains(conflictingEnds, name+" "+end) {
			t.Errorf("%s: %s is refused: %v", name, end, err)
		}
		beyond := next(t, end, direction)
		if _, err := n.try(r, beyond); err == nil {
			t.Errorf("%s: %s is accepted", name, beyond)
		}
	}
}

// next returns a number or a duration that is a little above or below the value.
func next(t *testing.T, value string, direction int) string {
	if number, err := strconv.Atoi(value); err == nil {
		return strconv.Itoa(number + direction)
	}
	d, err := units.ParseDuration(value)
	must(t, err)
	return (d + time.Duration(direction)*time.Microsecond).String()
}
