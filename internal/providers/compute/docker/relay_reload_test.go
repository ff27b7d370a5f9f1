package docker

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// noSignals is a seccomp profile under which kill fails as it does under AppArmor.
const noSignals = `{"defaultAction": "SCMP_ACT_ALLOW",
	"syscalls": [{"names": ["kill"], "action": "SCMP_ACT_ERRNO", "errnoRet": 13}]}`

func TestAHostThatDeniesSignals(t *testing.T) {
	tier.Real(t)
	s, d := newNameSite(t)
	succeed(t, os.WriteFile(d.Path("seccomp.json"), []byte(noSignals), 0o600))
	d.Flags = []string{"--seccomp-profile", d.Path("seccomp.json")}
	succeed(t, d.Stop())
	succeed(t, d.Start())
	s.set(named("db"))
	app := s.launch(s.spec())
	db := s.launch(s.spec("db"))
	onePort := named("db", s.serve(db, 5432))
	twoPorts := named("db", db.target(5432), s.serve(db, 80))

	s.run("a relay without a listener is replaced", func(s nameSite) {
		s.set(onePort)
		s.wantReached(app, "db", 5432, db)
	})
	s.run("a relay with a connection stays and says why it fails", func(s nameSite) {
		held := s.connect(app, "db", 5432)
		err := s.p.SetNames(s.Context(), fence(1), s.host, s.namespace, []providers.ServiceName{twoPorts})
		contracttest.WantError(s.T, err, providers.Failed, "can't kill pid 1", "AppArmor", "docker rm -f as-relay-")
		if strings.Contains(err.Error(), "relay-image") {
			s.Errorf("the image is blamed: %v", err)
		}
		s.wantAlive(held)
	})
	s.run("it is replaced after its last connection", func(s nameSite) {
		eventually(s.T, func() error {
			return s.p.SetNames(s.Context(), fence(1), s.host, s.namespace, []providers.ServiceName{twoPorts})
		})
		s.wantReached(app, "db", 80, db)
	})
	s.run("a job that gets no signal says why", func(s nameSite) {
		c := providers.Command{Job: "j-1", Host: s.host, Instance: app.Instance, Args: []string{"sleep", "600"}}
		c.ID = orPanic(s.p.CreateCommand(s.Context(), fence(1), c))
		orPanic(s.p.StartCommand(s.Context(), fence(1), c))
		var err error
		eventually(s.T, func() error { // its process may not exist yet
			err = s.p.SignalCommand(s.Context(), c, false)
			if err == nil {
				return errors.New("the signal counts as sent")
			}
			return nil
		})
		contracttest.WantError(s.T, err, providers.Failed, "can't kill pid", "AppArmor")
	})
	s.run("connections that cannot be counted are not zero", func(s nameSite) {
		succeed(s.T, os.Remove(fmt.Sprintf("/proc/%d/root/bin/sh", s.relay("db").State.Pid)))
		_, err := s.p.NameConnections(s.Context(), s.host, "test", s.namespace, "db", onePort.Targets)
		contracttest.WantError(s.T, err, providers.UnknownOutcome, "executable file not found")
	})
}
