package docker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/providers"
)

func TestASecretIsOnlyInTheVariablesOfItsContainer(t *testing.T) {
	config := createOptions(providers.Fence{}, providers.MachineSpec{
		Env: map[string]string{"USER": "shopkeeper"}, Secrets: map[string]providers.Secret{"PASSWORD": {Value: "correct=horse"}},
	}, "").Config
	if !slices.Contains(config.Env, "PASSWORD=correct=horse") || strings.Contains(fmt.Sprint(config.Labels), "horse") {
		t.Errorf("variables %v, labels %v", config.Env, config.Labels)
	}
	_, why := new(engine).checkOf(&container.InspectResponse{Config: config, State: &container.State{Health: &container.Health{
		Status: container.Unhealthy, FailingStreak: defaultRetries, Log: []*container.HealthcheckResult{{Output: "shopkeeper:correct=horse"}},
	}}})
	if !strings.Contains(why, `"shopkeeper:***"`) {
		t.Errorf("the reason is %s", why)
	}
}
