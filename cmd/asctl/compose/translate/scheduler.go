package translate

import (
	"regexp"
	"slices"
	"strings"
)

// schedulerCommand matches the programs that start periodic tasks without a lock, so that two start each task twice.
var schedulerCommand = regexp.MustCompile(`(^|[ /])(celery (.* )?(beat|--beat|-B)|rq cron|artisan schedule:work)( |$)|` +
	`^((bundle )?exec )*(\S*/)?(clockwork|crond?|supercronic)( |$)`)

// RunsScheduler reports whether the service's command starts a known scheduler of periodic tasks, such as cron. By default such
// a service is not replaced when its host is lost: the host may only be cut off, and still run the first copy.
func (s *Service) RunsScheduler() bool {
	return slices.ContainsFunc(commandLines(s.Configuration), func(line commandLine) bool {
		return schedulerCommand.MatchString(strings.Join(line.words, " "))
	})
}
