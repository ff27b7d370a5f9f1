package setup

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
)

const (
	// downloadDocker shows that a host's apt works, before any host gets Docker or a node.
	downloadDocker    action = "download Docker"
	enableLiveRestore action = "turn on Docker's live-restore"
)

const daemonJSON = "/etc/docker/daemon.json"

// engineSteps returns the steps after which the machine has a running engine, with live-restore if that is safe.
func (m *machine) engineSteps() []action {
	var steps []action
	settings := m.engineSettings()
	switch m.facts["engine"] {
	case "missing":
		steps = []action{downloadDocker, installDocker, startDocker}
		if len(settings.content) == 0 {
			return steps // the installation writes the file
		}
	case "stopped":
		steps = []action{startDocker}
	}
	if settings.decideLiveRestore().content != nil {
		steps = append(steps, enableLiveRestore)
	}
	return steps
}

func (m *machine) takeEngineStep(ctx context.Context, t Terminal, what action) error {
	switch what {
	case downloadDocker:
		return m.run(ctx, t, script{name: "install-docker", variables: map[string]string{"download_only": "yes"}})
	case installDocker:
		return m.run(ctx, t, script{name: "install-docker"})
	case startDocker:
		return m.run(ctx, t, script{name: "start-docker"})
	case enableLiveRestore:
		return m.enableLiveRestore(ctx, t)
	default:
		panic("no step: " + what)
	}
}

// inspectEngine reads the facts of engineSettings. Only with wake may it start an engine by its socket.
func (m *machine) inspectEngine(ctx context.Context, t Terminal, wake bool) error {
	return m.run(ctx, t, engineScript("inspect-engine", map[string]string{"wake": flag(wake)}))
}

func engineScript(name string, variables map[string]string) script {
	return script{name: name, library: "engine", variables: variables}
}

func (m *machine) engineSettings() engineSettings {
	var info struct {
		ID                 string
		LiveRestoreEnabled bool
		Swarm              struct{ LocalNodeState string }
	}
	_ = json.Unmarshal([]byte(m.facts["engine-info"]), &info) // an engine that does not respond has no ID
	content, _ := base64.StdEncoding.DecodeString(m.facts["daemon-json-content"])
	asked := m.facts["engine-asked"] != "" && m.facts["engine"] == "running"
	return engineSettings{
		isSilent:    asked && info.ID == "",
		isUnmanaged: asked && m.facts["engine-pid"] == "0",
		isOn:        info.LiveRestoreEnabled,
		inSwarm:     info.Swarm.LocalNodeState != "" && info.Swarm.LocalNodeState != "inactive",
		isIdle:      !asked,
		flags:       m.facts["engine-flags"],
		file:        m.facts["daemon-json"],
		content:     content,
		isNewer:     m.facts["daemon-json-newer"] != "",
		isOurs:      m.facts["daemon-json-ours"] != "",
	}
}

// enableLiveRestore decides again, since the engine may not have run when the step was planned. A host works without
// the setting, so an obstacle is no error: warnAboutEngine tells it.
func (m *machine) enableLiveRestore(ctx context.Context, t Terminal) error {
	m.facts["engine"] = "running"
	if err := m.inspectEngine(ctx, t, true); err != nil {
		return err
	}
	settings := m.engineSettings()
	content := settings.decideLiveRestore().content
	if content == nil {
		return nil
	}
	variables := map[string]string{"content": string(content), "reload": flag(!settings.isOn)}
	return m.run(ctx, t, engineScript("live-restore", variables))
}

// warnAboutEngine says so if the steps have left live-restore off.
func (m *machine) warnAboutEngine(t Terminal) {
	obstacle := m.engineSettings().decideLiveRestore().obstacle
	if m.facts.has("live-restore-failure") {
		obstacle = m.facts["live-restore-failure"] + ": " + liveRestoreByHand
	}
	if obstacle != "" {
		t.Print("warning: %s: without live-restore, a restart of Docker stops all containers; %s", m.label, obstacle)
	}
}

// restoreEngine undoes what AS has changed in daemon.json. If the file was edited since, it only takes out
// live-restore. The engine is neither reloaded nor restarted, so it keeps its settings until its next start.
func (m *machine) restoreEngine(ctx context.Context, t Terminal) error {
	if err := m.inspectEngine(ctx, t, false); err != nil {
		return err
	}
	if m.facts["daemon-json-recorded"] == "" {
		return nil
	}
	content := withoutLiveRestore(m.engineSettings().content)
	if err := m.run(ctx, t, engineScript("restore-engine", map[string]string{"content": string(content)})); err != nil {
		return fmt.Errorf("restore %s: %w", daemonJSON, err)
	}
	return nil
}
