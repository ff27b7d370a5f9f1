package main

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

var allShapes = flag.Bool("compose.pairs", false, "go from each shape of a service to each other one, and not only through the plain one")

const withHost = "hostnames: [shop.example.com]"

// shapes are the keys of a service that decide how its group is set up. The first is the plain one.
// Single use is not among them: it can change only at size 0.
var shapes = [][2]string{
	{"plain", "x-as: {" + withHost + "}"},
	{"unrouted", "x-as: {}"},
	{"stopped", "scale: 0, x-as: {" + withHost + "}"},
	{"replicas", "scale: 3, x-as: {" + withHost + "}"},
	{"own volume", "volumes: [own:/data], x-as: {" + withHost + "}"},
	{"shared volume", "volumes: [uploads:/data], x-as: {" + withHost + "}"},
	{"shared by replicas", "scale: 2, volumes: [uploads:/data], x-as: {" + withHost + "}"},
	{"alias", "networks: {default: {aliases: [app]}}, x-as: {" + withHost + "}"},
	{"task", "x-as: {once: true}"},
	{"sleeps", "x-as: {" + withHost + ", group: {scaleToZero: {idleTime: 10m}}}"},
	{"sleeps on a volume", "volumes: [own:/data], x-as: {" + withHost + ", group: {scaleToZero: {idleTime: 10m}}}"},
	{"spread", "x-as: {" + withHost + ", group: {antiAffinity: HOST}}"},
	{"exclusive", "x-as: {group: {exclusive: true}}"},
	{"warm pool", "x-as: {" + withHost + ", group: {maxSize: 3, warmPool: {size: 1, mode: STOPPED, reuse: true}}}"},
	{"parked workers", "x-as: {group: {maxSize: 3, busyCheck: {metric: busy}, warmPool: {size: 1, mode: STOPPED}}}"},
	{"busy check", "x-as: {group: {maxSize: 3, busyCheck: {metric: busy}}}"},
	{"judged by its pool", "x-as: {" + withHost + ", healthPath: /up, group: {healthCheck: {types: [PROVIDER, BALANCER]}}}"},
	{"redirect", "x-as: {" + withHost + ", redirectHostnames: [www.shop.example.com]}"},
	{"preDeploy", "x-as: {" + withHost + ", group: {rollout: {preDeploy: {command: [migrate]}}}}"},
	{"scheduled job", "x-as: {" + withHost + `, scheduledTasks: [{name: clean, cron: "0 3 * * *", job: {command: [clean]}}]}`},
	{"scheduled size", "x-as: {" + withHost + `, group: {maxSize: 5}, scheduledTasks: [{name: day, cron: "0 8 * * *", capacity: {minSize: 4}}]}`},
	{"post_start", "post_start: [{command: [warm]}], x-as: {" + withHost + "}"},
}

func projectWith(shape string) string {
	return fmt.Sprintf("name: shop\nvolumes: {own: , uploads: }\nservices:\n  web: {image: 'web:${TAG}', expose: [80], %s}\n"+
		"  files: {image: files, volumes: [uploads:/data]}\n", shape)
}

// An apply changes a group in several steps, and the server judges each with the settings that the group still has.
func TestAnApplyLeadsFromEachShapeOfAServiceToAnother(t *testing.T) {
	tier.Long(t)
	for a, from := range shapes {
		for b, to := range shapes {
			if a == b || !*allShapes && a > 0 && b > 0 {
				continue
			}
			t.Run(from[0]+" to "+to[0], func(t *testing.T) {
				t.Parallel()
				p := pipelineOf(t, projectWith(from[1]))
				p.file = projectWith(to[1])
				mayStopSharing := strings.HasPrefix(from[0], "shared") // which no rollback undoes
				if serves(from[0]) && serves(to[0]) && !mayStopSharing {
					p.wantRollback()
				}
				p.must("apply -f - --wait --timeout 20m", "2")
				p.must("diff -f -", "2")
			})
		}
	}
}

func serves(shape string) bool { return shape != "stopped" && shape != "task" }

var firstVersionServes = regexp.MustCompile(`IN_SERVICE .* web@1 `)

// wantRollback applies a release of web that does not start.
func (p *pipeline) wantRollback() {
	p.t.Helper()
	p.faults["web:broken"] = "break"
	code, output := p.asctl(p.t.Context(), "apply -f - --wait --timeout 20m", "broken", func(string) {})
	wasTried := code == 1 && !strings.Contains(output, "not applied")
	p.pass(24)
	if instances := p.must("instance list web -n shop", "broken"); !wasTried || !firstVersionServes.MatchString(instances) {
		p.t.Fatalf("a broken release is not tried and undone; exit code %d:\n%s%s", code, output, instances)
	}
}

// A canary starts with the write of its configuration, and gets the ports of its image only if its group has a name.
func TestAServiceThatIsAwakeHasItsNameBeforeTheReleaseThatEndsItsSleep(t *testing.T) {
	t.Parallel()
	p := pipelineOf(t, projectWith("x-as: {"+withHost+", group: {scaleToZero: {idleTime: 10h}}}"))
	p.must("group set-desired web 1 -n shop --wait", "1")
	p.file = projectWith("x-as: {" + withHost + "}")
	p.interrupted(t.Context(), "configuration/web updated", func() {
		if group := p.must("group get web -n shop -o yaml", "2"); !strings.Contains(group, "serviceNames") {
			t.Errorf("the group has no name yet:\n%s", group)
		}
	})
}
