package lastwords

import (
	"regexp"
	"slices"
	"strings"
)

// When a cloud machine fails to launch, AS quotes one line of its console as the likely cause. The last line would not do,
// since the messages of the shutdown follow the cause. So routine lines are dropped, and the rest is searched for the most
// telling kind of line (consoleCauses). Of several lines of that kind, the last is quoted.

// routine matches what a Linux system prints at each boot and each shutdown.
var routine = regexp.MustCompile(strings.Join([]string{
	// systemd and getty
	`^(\s|$|\[[ *]*(OK|DEPEND|\*)|\[FAILED\] Failed (to unmount|unmounting)|See 'systemctl |Queued start job)`,
	`^(Sending SIG|All filesystems|Halting system|Powering off)| login: |^(Debian|Ubuntu) .* (tty\w+|console)$`,
	// cloud-init and ssh-keygen
	`ci-info: |^<\d+>|^-----(BEGIN|END) SSH |^(ecdsa-sha2|ssh)-\w+ AAAA`,
	`cloud-init\[\d+\]: ([+|]|Generating public|Your (identification|public key) |The key('s| fingerprint)|SHA256:|No '\w+' modules)`,
}, "|"))

var (
	// prefix is the uptime, and the program that has written the line. A line with only an uptime is the kernel's.
	prefix = regexp.MustCompile(`^\[ *\d+\.\d+\] (cloud-init\[\d+\]: )?`)
	// stage begins and ends the output of each of cloud-init's stages.
	stage = regexp.MustCompile(`Cloud-init v\. `)
)

// consoleCauses are tried in this order, and the last one matches any line that is not the kernel's or a status in brackets.
// The first submatch is the text to quote.
var consoleCauses = []*regexp.Regexp{
	regexp.MustCompile(`(Kernel panic.*)`),
	regexp.MustCompile(`(.*cloud-init\[\d+\]: .*)\n.*Failed to run module scripts.user`), // the failed script's last line
	regexp.MustCompile(`\[(?:WARNING|ERROR)\]: (Fail.*)`),
	regexp.MustCompile(`(\[FAILED\] .*|Out of memory: .*)`),
	regexp.MustCompile(`(?m)^(.*cloud-init\[\d+\]: .*|[^\[\n].*)$`),
}

// OfConsole returns the line of a machine's console that best explains its failure, or "" if there is none.
func OfConsole(console string) string {
	text := strings.Join(slices.DeleteFunc(strings.Split(console, "\n"), routine.MatchString), "\n")
	for _, cause := range consoleCauses {
		for _, match := range slices.Backward(cause.FindAllStringSubmatch(text, -1)) {
			if !stage.MatchString(match[1]) {
				return Of(prefix.ReplaceAllString(match[1], ""))
			}
		}
	}
	return ""
}
