package webhook

import (
	"net/http"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/notify/inert"
)

// maxMessage bounds a message for people, in bytes. Beyond 4,000 characters Slack splits a message, which would end its
// block of code, and beyond 4,096 bytes ntfy makes it an attachment.
const maxMessage = 4000

// messageLimits are tried in turn, since receivers of one format differ: Discord takes 2,000 characters of Slack's.
var messageLimits = [...]int{maxMessage, 2000, 1000}

// refusesBody reports whether the receiver may have found the message too long. Many say so with a plain 400.
func refusesBody(answer *http.Response) bool {
	return answer.StatusCode == http.StatusBadRequest || answer.StatusCode == http.StatusRequestEntityTooLarge
}

// fitTitle returns the escaped title of a notice in at most limit bytes. Escapes can make it five times as long.
func fitTitle(n providers.Notice, limit int, escape func(string) string) string {
	title := inert.Title(n.Title)
	for len(escape(title)) > limit {
		title = text.Short(title, len(title)/2)
	}
	return escape(title)
}

// fitText returns the escaped text of a notice in at most limit bytes. An alert first loses whole findings from its
// end, so that it can count them. Lines are cut only from other notices, and from the one finding that remains.
func fitText(n providers.Notice, limit int, escape func(string) string) string {
	escaped := escape(inert.Text(n.Text))
	if n.Alert == nil {
		return inert.Fit(escaped, limit)
	}
	alert := *n.Alert
	for len(escaped) > limit && len(alert.Began)+len(alert.Lasting)+len(alert.Ended) > 1 {
		omitLastFinding(&alert)
		escaped = escape(inert.Text(alert.Text()))
	}
	return inert.Fit(escaped, limit)
}

func omitLastFinding(alert *autoscaling.Alert) {
	for _, list := range []*[]autoscaling.AlertFinding{&alert.Ended, &alert.Lasting, &alert.Began} {
		if last := len(*list) - 1; last >= 0 {
			alert.Omitted += 1 + (*list)[last].Others
			*list = (*list)[:last]
			return
		}
	}
}
