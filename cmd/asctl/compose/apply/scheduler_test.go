package apply_test

import "testing"

func TestAKnownSchedulerDoesNotFailOver(t *testing.T) {
	for settings, want := range map[string]bool{
		`command: celery -A shop beat`:                                  false,
		`command: "sh -c 'migrate && exec celery -A shop worker -B'"`:   false,
		`command: php artisan schedule:work`:                            false,
		`entrypoint: /usr/sbin/crond -f`:                                false,
		`command: celery -A shop beat, x-as: {group: {failover: true}}`: true,
		`command: celery -A shop worker`:                                true,
		`command: rq worker cron`:                                       true,
		`command: sidekiq -q cron`:                                      true,
	} {
		if got := newWorld(t).plan("app: {image: a, " + settings + "}").Turns[0].Group.Failover; got != want {
			t.Errorf("%s: failover is %t", settings, got)
		}
	}
}
