package setup_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

// TestComposeWithoutHosts runs the guide's project on the engine of your computer, which is a machine of the rig.
func TestComposeWithoutHosts(t *testing.T) {
	tier.Soak(t, "builds-on-hosts")
	s := newSite(t)
	s.needBuilds()
	s.prepareNotes(s.buildNotes(), s.You)
	section := between(s.page("docs/"+composePage), "\n## Try it without hosts\n", "\n## ")
	server := strings.TrimSpace(between(section, "```sh\n", "```"))
	commands := pageCommand.FindAllStringSubmatch(section, 2)
	address := commands[0][1]
	apply := commands[1][1]
	s.match(s.page("README.md"), server, address, apply)
	s.you(address)
	const notesURL = "http://notes.localhost:7500/notes"
	const applyUnnamed = `echo '{name: unnamed, services: {redis: {image: "redis:7"}}}' | asctl apply -f - --wait`

	s.withNode("asserver --dev", func() {
		s.you("cd notes; ! "+apply, server)
		s.you("docker images -q", "^$")
	})
	s.withNode(server, func() {
		s.runCommands(inNotes.Replace(section))
		s.on(s.You, "curl -fsS "+notesURL+" -d 'written without hosts'")
		s.await(s.You, "curl -fsS "+notesURL, `\(3 words\)$`)
		s.you("asctl -n notes instance exec redis -- redis-cli set last saved-at-the-stop")
		s.you(applyUnnamed + " && asctl -n unnamed instance exec redis -- redis-cli set last in-the-images-volume")
	})
	s.you("docker ps -a --format '{{.Names}}'; docker network ls -q --filter type=custom", "^$")

	// The next node finds the data. This time, asctl has a terminal.
	s.withNode(server, func() {
		onTerminal := "cd notes; TERM=xterm script -qec '" + apply + "' /dev/null </dev/null | cat -v"
		s.you(onTerminal, `web +building`, `web +created, ready`, `migrate +created, completed`, "http://notes.localhost:7500")
		s.you("curl -fsS "+notesURL, "written without hosts")
		s.you("asctl -n notes instance exec redis -- redis-cli get last", "saved-at-the-stop")
		s.you(applyUnnamed+" && asctl -n unnamed instance exec redis -- redis-cli get last", "in-the-images-volume")
		s.on(s.You, "echo 'COPY missing /' >>notes/Dockerfile")
		s.you(onTerminal, `web +not built`, `  \| .*missing`, "still hold")
	})
}

// withNode runs asserver on your computer while the function runs, and then stops it as Ctrl-C does.
func (s *site) withNode(command string, during func()) {
	s.Helper()
	s.on(s.You, "systemd-run --unit dev --collect --property KillSignal=SIGINT "+command)
	defer func() {
		s.Log(s.on(s.You, "systemctl stop dev; journalctl -q -o cat -n 15 -u dev"))
	}()
	s.await(s.You, listHosts, "READY")
	during()
}
