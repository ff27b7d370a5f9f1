package load

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The code of checks and wrappers is left out, as an argument and in a script.
var (
	wrapperCode = regexp.MustCompile(`^(# |import os; )`)
	quotedCode  = regexp.MustCompile(` '# ('\\''|[^'])*'`)
)

// translatedWorker returns the refusals, or else what matters of the worker in one line, and its warnings.
func translatedWorker(t *testing.T, keys, queue string) string {
	const extension = "\n    env_file: [env]\n    x-as: {group: {minSize: 0, maxSize: 8}, queue: %s}"
	all := files{"compose.yaml": web(keys + fmt.Sprintf(extension, queue)), "env": "REDIS_URL=redis://:hunter22@redis\nQUEUES=hunter22"}
	p, err := convert(t, all)
	if err != nil {
		return err.Error()
	}
	s := p.Services[0]
	line := func(words []string) string {
		words = slices.DeleteFunc(words, wrapperCode.MatchString)
		return quotedCode.ReplaceAllString(strings.Join(words, " "), "")
	}
	load := s.Rules[0].Spec.GetLoad()
	source := s.Sources[0].Spec
	return fmt.Sprintf("runs %s. checks %s. counts %s / %v at %s%s, external %t %s",
		line(slices.Concat(s.Configuration.Command, s.Configuration.Args)), line(s.Group.BusyCheck.GetCommand()),
		load.Metric.Query, load.GetPerInstance(), source.GetRedis().Url, source.GetRedis().UrlSecret, source.External, p.Warnings)
}

func TestAWorkersCommandIsRead(t *testing.T) {
	for command, want := range map[string]string{
		`rq worker -s`: "counts LLEN rq:queue:default + ZCARD rq:wip:default + ZDUE rq:scheduled:default / 1 at web-as-queue-url",
		`rq worker -v a --max-jobs 5 -u redis://other/2`:    "ZCARD rq:wip:a / 1 at redis://other/2, external false",
		`rq worker-pool -n 3 a`:                             "rq:scheduled:a / 3",
		`rq worker --url=rediss://a.invalid?db=3`:           "at rediss://a.invalid/3, external true",
		`rq worker --url redis://:written@redis`:            "at web-as-queue-url",
		`rq worker -c settings`:                             "set x-as.queue.names",
		`rq worker -w rq.SimpleWorker`:                      "set x-as.group.busyCheck",
		`rq worker -u redis://localhost`:                    "no host that all workers share",
		`python manage.py rqworker a --with-scheduler`:      "runs sh -c sh python manage.py rqworker",
		`sh -c 'rq worker $$QUEUES'`:                        "set x-as.queue.names",
		`sh -c 'rq worker -u "$$REDIS_URL" a'`:              "rq:wip:a / 1 at web-as-queue-url",
		`sh -c 'rq worker | tee log'`:                       "would not pass the stop signal on",
		`sh -c 'while true; do rq worker; done'`:            "would not pass the stop signal on",
		`sh -c 'rq worker a & rq worker b'`:                 "would not pass the stop signal on",
		`celery -A shop worker -Q b,a -c4`:                  `LLEN "b\x06\x169" + HLEN unacked / 4`,
		`celery -A worker worker --autoscale=6,2 -Q a`:      `LLEN "a\x06\x169" + HLEN unacked / 6`,
		`celery worker`:                                     "set x-as.queue.names",
		`celery worker -Qa`:                                 "set x-as.queue.perInstance",
		`uv run celery worker -Qa -n mail@%h`:               "sh -c mail@%h a.",
		`/venv/bin/celery worker -Qa`:                       "runs sh -c sh /venv/bin/celery",
		`celery worker -Qa -n one`:                          "need names of their own",
		`celery -b amqp://hunter22@broker worker`:           "for another broker",
		`sh start.sh celery worker -Qa -c 4`:                "HLEN unacked / 4",
		`sh start.sh bash -eo pipefail -c 'sidekiq -qa'`:    "-c exec sh -c sh sidekiq",
		`sh -c 'echo starting sidekiq && sidekiq -qa'`:      "&& exec sh -c sh sidekiq",
		`sh -c 'celery worker $${OPTIONS:--Qa}'`:            "set x-as.queue.names",
		`sh -c 'export REDIS_URL=redis://b/3; sidekiq -qa'`: "at redis://b/3",
		`sh -c 'export Q=$$QUEUES; rq worker $$Q'`:          "set x-as.queue.names",
		`gosu rq rq worker a`:                               "rq:wip:a / 1",
		`./manage.py rqworker-pool a --num-workers 3`:       "rq:scheduled:a / 3",
		`rq worker a`:                                             "runs sh -c sh rq worker a.",
		`uv run celery worker -Qa`:                                "runs uv run sh -c sh celery worker -Qa.",
		`uv run airflow celery worker -Qa`:                        "a program that AS does not know",
		`shop rq worker`:                                          "a program that AS does not know",
		`rq worker --name one`:                                    "no second worker",
		`rq worker -vs a`:                                         "ZDUE rq:scheduled:a",
		`rq worker "a b"`:                                         `counts LLEN "rq:queue:a b"`,
		`celery worker -Q a,b -X a`:                               "counts LLEN b",
		`rq worker a,b`:                                           "put spaces between",
		`rq worker --burst`:                                       "counts as a crash",
		`watchmedo auto-restart -- celery worker -Qa`:             "watchmedo kills the worker",
		`bundle exec sidekiq`:                                     "config/sidekiq.yml may name its queues: set x-as.queue.names",
		`celery worker -Qa -P solo`:                               "write -P threads -c 1",
		`tini -s -- celery worker -Qa -c1`:                        "external false []",
		`celery worker -Qa --beat`:                                "give beat a service",
		`sh -c 'celery beat & celery worker -Qa'`:                 "give beat a service",
		`sh -c 'celery worker --detach; celery worker -Qa'`:       "make the only worker",
		`sh -c 'rqscheduler & rq worker'`:                         "never at size 0",
		`./manage.py rqworker -v 2 --skip-checks a b`:             "counts LLEN rq:queue:a + ZCARD rq:wip:a + LLEN rq:queue:b",
		`sh -c 'celery worker -D; celery worker -Qa'`:             "make the only worker",
		`sh -c 'celery multi start 2; celery worker -Qa'`:         "make the only worker",
		`sh -c 'rq worker a && rq worker b'`:                      "make the only worker",
		`sh -c 'echo start rq worker a; rq worker b'`:             "counts LLEN rq:queue:b",
		`sh -c '. ./env; celery worker -Q $${UNSET:-a}'`:          "does not show its queues",
		`celery worker -Qa -EB`:                                   "give beat a service",
		`celery beat`:                                             "set x-as.queue.library",
		`bundle exec sidekiq -q a,2 -q b`:                         "counts LLEN queue:a + LLEN queue:b + HSUM processes busy",
		`sidekiq -qa -t 25`:                                       "Sidekiq cuts its tasks",
		`sidekiq -C config/sidekiq.yml`:                           "set x-as.queue.names",
		`bash -ec "cd /app && A=1 bundle exec sidekiq -qa 2>&1;"`: "&& A=1 exec bundle exec sh -c sh sidekiq -qa --timeout 3600 2>&1;.",
		`sh -c "exec sidekiq -qa"`:                                "runs sh -c exec sh -c sh sidekiq -qa --timeout 3600.",
		`ruby bin/sidekiq -qa`:                                    "runs ruby bin/sidekiq -qa --timeout 3600.",
	} {
		got := translatedWorker(t, "command: "+command, "{}")
		if !strings.Contains(got, want) || strings.Contains(got, "hunter22") {
			t.Errorf("%s:\n got %s\nwant %s", command, got, want)
		}
	}
}

func TestTheKeysOfAQueueSayWhatTheCommandDoesNot(t *testing.T) {
	for _, c := range []struct{ keys, queue, want string }{
		{"", "{library: celery}", "set x-as.queue.names"},
		{"", "{library: rq, names: a b, url: 'redis://b', perInstance: 7, stop: own}", `ZDUE "rq:scheduled:a b" / 7 at redis://b/0`},
		{"", "{library: BullMQ, names: [a]}", "cannot tell when BullMQ is busy"},
		{"command: rq worker -su redis://b/2 a", "{}", "ZDUE rq:scheduled:a / 1 at redis://b/2"},
		{"command: celery worker -EQ a -Ec4", "{}", "HLEN unacked / 4"},
		{"command: sh -c 'rq worker $$A'\n    environment: {A: a -s}", "{}", "set x-as.queue.names"},
		{"command: sh -c 'rq worker $$A'\n    environment: {A: a -s}", "{names: [a]}", "ZDUE rq:scheduled:a / 1"},
		{"command: celery worker -Qa\n    environment: {CELERY_WORKER_BEAT: 1}", "{}", "give beat a service"},
		{"command: celery worker -Qa\n    environment: {CELERY_BROKER_READ_URL: 'redis://b/5'}", "{}", "at redis://b/5"},
		{"", "{library: huey}", "must be one of bullmq, celery, rq, sidekiq"},
		{"entrypoint: [sidekiq, -qa]", "{}", "runs sh -c sh sidekiq -qa --timeout 3600."},
		{"command: sidekiq -qa", "{stop: own}", "runs sidekiq -qa."},
		{"command: celery worker -Qb,c", "{names: [a, b, c]}", "celery@%h b,c."},
		{"command: celery worker", "{names: [a, b]}", "celery@%h a,b."},
		{"command: sidekiq -qa", "{library: rq}", "says RQ, but the command runs Sidekiq"},
		{"command: sidekiq -qa", "{name: a}", "names"},
		{"command: sidekiq -qa", "{names: []}", "must be a list of queues"},
		{"command: sidekiq -qa", "{perInstance: 0}", "x-as.queue: "},
		{"command: sidekiq -qa", "{idleAfter: soon}", "x-as.queue: "},
		{"command: celery worker -Qa\n    stop_signal: SIGQUIT", "{}", "remove stop_signal"},
		{"command: rq worker\n    stop_signal: SIGTERM", "{}", "runs sh -c sh rq worker."},
		{"command: shop rq worker", "{stop: own}", "runs shop rq worker."},
		{"command: rq worker", "{stop: mine}", "can only be own"},
		{"command: /start-worker", "{library: rq, names: [a]}", "write that in command"},
		{"command: sidekiq -qa -qb", "{names: [a]}", "lacks a queue of the command"},
		{"command: sidekiq -qa\n    extra_hosts: ['redis:192.0.2.1']", "{}", "a host of extra_hosts"},
		{"command: sidekiq -qa", "true", "must be a mapping"},
		{"command: sidekiq -qa", "{}, once: true", "it runs once"},
		{"command: sidekiq -qa\n    environment: {REDIS_URL: ''}", "{}", "set x-as.queue.url"},
		{"command: sidekiq -qa", "{}, metricSources: [{name: web-queue, redis: {url: 'redis://a'}}]", "has a source web-queue already"},
		{"command: sidekiq -qa", "{}, metricSources: [{redis: {urlSecret: 'redis://:hunter22@a'}}]", "not its value"},
	} {
		got := translatedWorker(t, c.keys, c.queue)
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter22") {
			t.Errorf("%s, %s:\n got %s\nwant %s", c.keys, c.queue, got, c.want)
		}
	}
}

func TestAWorkerThatWouldMissItsTasksIsRefused(t *testing.T) {
	const empties = "could delete the waiting tasks"
	for _, c := range []struct{ command, want string }{
		{"celery worker -Qa --purge", empties},
		{"celery worker -Qa --discard", empties},
		{"celery worker -Qa\n    environment: {CELERY_WORKER_PURGE: 1}", empties},
		{"sh -c 'celery worker -Qa $$A'\n    environment: {A: -E --purge}", empties},
		{"sh -c 'celery -A shop purge -f && celery worker -Qa'", empties},
		{"sh -c '/venv/bin/rq empty a; rq worker a'", empties},
		{"sh -c 'redis-cli -h redis FLUSHALL; sidekiq -qa'", empties},
		{"sh -c 'echo no celery purge; celery worker -Q purge'", "counts LLEN purge"},
		{"rq worker empty", "counts LLEN rq:queue:empty"},
		{"celery worker -Q 'a, b'", "remove the spaces"},
	} {
		if got := translatedWorker(t, "command: "+c.command, "{}"); !strings.Contains(got, c.want) {
			t.Errorf("%s:\n got %s\nwant %s", c.command, got, c.want)
		}
	}
}

func TestAWorkersOwnLimitsAreRespected(t *testing.T) {
	for command, want := range map[string]string{
		"sidekiq -qa -t 14400":                 "busyCheck: {maxBusyTime: 14400s}",
		"rq worker\n    stop_grace_period: 4h": "busyCheck: {maxBusyTime: 14400s}",
		"rq worker --max-jobs 1":               "with --max-jobs, a worker ends by itself",
		"rq worker --max-idle-time=60":         "with --max-idle-time, a worker ends by itself",
		"celery worker -Qa --detach":           "remove --detach",
		"celery worker -Qa -D":                 "remove --detach",
	} {
		if got := translatedWorker(t, "command: "+command, "{}"); !strings.Contains(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", command, got, want)
		}
	}
}

func TestAWorkersPasswordIsKeptOrRefused(t *testing.T) {
	for url, want := range map[string]string{
		"redis://redis?password=hunter22": "at web-as-queue-url",
		"redis://:hunter22^@redis":        "percent-encode",
		"redis://:hunter22/a@redis":       "percent-encode",
		"redis://:12?hunter22@redis":      "percent-encode",
		"redis://u:12#hunter22@redis":     "percent-encode",
		"redis://redis:1?client_name=a@b": "at redis://redis:1/0",
	} {
		got := translatedWorker(t, "command: rq worker -u "+url, "{}")
		isLeaked := want == "percent-encode" && strings.Contains(got, "hunter22")
		if !strings.Contains(got, want) || isLeaked {
			t.Errorf("%s:\n got %s\nwant %s", url, got, want)
		}
	}
}

func TestALongScriptStillFitsWithItsWrapper(t *testing.T) {
	long := "echo " + strings.Repeat("x", 6000)
	for _, command := range []string{"[sh, -c, '" + long + "; rq worker']", "[sh, -c, '" + long + "; sidekiq -qa']", "celery worker -Qa"} {
		p, err := convert(t, files{"compose.yaml": web("command: " + command + "\n    x-as: {queue: {url: 'redis://redis'}}")})
		if err != nil {
			t.Fatal(err)
		}
		c := p.Services[0].Configuration
		isTooLong := slices.ContainsFunc(slices.Concat(c.Command, c.Args), func(word string) bool { return len(word) > 8192 })
		if isTooLong || !strings.Contains(c.Env["AS_QUEUE_WRAPPER"], "as-tasks") {
			t.Errorf("%.40s: too long: %t; the variable is %q", command, isTooLong, c.Env["AS_QUEUE_WRAPPER"])
		}
	}
}

func TestAWorkerGetsMemoryForItsCheck(t *testing.T) {
	for keys, want := range map[string]int32{
		"command: celery worker -Qa -c1\n    mem_limit: 200m":                     296,
		"command: sidekiq -qa\n    deploy: {resources: {limits: {memory: 200m}}}": 232,
		"command: rq worker\n    mem_limit: 200m":                                 204,
		"command: rq worker": 0,
	} {
		p, err := convert(t, files{"compose.yaml": web(keys + "\n    x-as: {queue: {url: 'redis://redis'}}")})
		if err != nil {
			t.Fatal(err)
		}
		got := p.Services[0].Configuration.MemoryMib
		isAnnounced := strings.Contains(fmt.Sprint(p.Warnings), fmt.Sprintf("its memory limit becomes %d MiB", want))
		if got != want || isAnnounced != (want > 0) {
			t.Errorf("%q: got %d MiB and %v, want %d MiB", keys, got, p.Warnings, want)
		}
	}
}

func TestTheCheckGetsTheTLSOptionsOfTheURL(t *testing.T) {
	for _, c := range []struct{ own, queue, want string }{
		{"rediss://:hunter22@redis?ssl_cert_reqs=required&ssl_password=hunter22", "{}", "ssl_cert_reqs=required"},
		{"rediss://redis?ssl_ca_certs=/ca.pem", "{url: 'rediss://other'}", "ssl_ca_certs=%2Fca.pem"},
		{"rediss://redis?ssl_cert_reqs=none", "{url: 'rediss://other?ssl_cert_reqs=required'}", "ssl_cert_reqs=required"},
		{"rediss://redis?ssl_cert_reqs=required", "{url: 'redis://other'}", ""},
	} {
		p, err := convert(t, files{"env": "CELERY_BROKER_URL=" + c.own,
			"compose.yaml": web("command: celery worker -Qa\n    env_file: [env]\n    x-as: {queue: " + c.queue + "}")})
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Services[0].Configuration.Env["AS_QUEUE_TLS"]; got != c.want {
			t.Errorf("%s with %s: got %q, want %q", c.own, c.queue, got, c.want)
		}
	}
}

func TestSidekiqGetsAllOfItsGracePeriod(t *testing.T) {
	p, err := convert(t, files{"compose.yaml": web(`command: sidekiq -qa
    stop_grace_period: 30m
    x-as: {queue: {url: "redis://redis"}, group: {maxSize: 8, busyCheck: {maxBusyTime: 5m}}}`)})
	if err != nil {
		t.Fatal(err)
	}
	if args := p.Services[0].Configuration.Args; !slices.Contains(args, "1800") {
		t.Errorf("got %q, want --timeout 1800", args)
	}
}
