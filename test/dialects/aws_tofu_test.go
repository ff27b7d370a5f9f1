package dialects

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

// Each run of OpenTofu takes seconds, so one test does everything with examples/terraform.
func TestOpenTofuManagesTheExample(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	files, _ := filepath.Glob("../../examples/terraform/*.tf")
	tofu, u := newOpenTofu(w, files...), awsUser{w, w.goSDK(w.awsConfig(w.key))}
	const web, workers = `{"AutoScalingGroupNames": ["web"]}`, `{"AutoScalingGroupNames": ["Shop Workers"]}`
	describe := func(group string) output { return u.call("autoscaling.DescribeAutoScalingGroups", group) }

	tofu.run("init")
	tofu.shows(tofu.run("apply", "-auto-approve"), "12 added, 0 changed, 0 destroyed")
	before := describe(web).has("AutoScalingGroups.Instances.LifecycleState", "InService,InService").all("AutoScalingGroups.Instances.InstanceId")
	if served := servedAt(w.Nodes[0].Balancer); !slices.Contains(before, served) {
		t.Errorf("the pool responds from %q, want one of %v", served, before)
	}
	worker, configuration := describe(workers).at("AutoScalingGroups.Instances.InstanceId"), describe(workers).at("AutoScalingGroups.LaunchConfigurationName")
	tofu.run("plan", "-detailed-exitcode")

	w.asctl("group", "update", "web", "--max", "9", "--label", "tier=edited")
	w.asctl("rule", "delete", "web/cpu", "--yes")
	drift, err := tofu.try("plan", "-detailed-exitcode")
	if exit := new(exec.ExitError); !errors.As(err, &exit) || exit.ExitCode() != 2 {
		t.Fatalf("the plan after changes by asctl: %v", err)
	}
	tofu.shows(drift, `max_size += 9 -> 6`, `"edited"`, `aws_autoscaling_policy.cpu will be created`, "1 to add, 1 to change, 0 to destroy")

	// The template gets a version, which is rolled out. The launch configuration is replaced while its instance runs.
	tofu.shows(tofu.run("apply", "-auto-approve", "-var", "release=2"), "2 added, 3 changed, 1 destroyed")
	u.await("InstanceRefreshes.Status", "Successful", "autoscaling.DescribeInstanceRefreshes", `{"AutoScalingGroupName": "web"}`)
	after := u.await("AutoScalingGroups.Instances.LaunchTemplate.Version", "2,2", "autoscaling.DescribeAutoScalingGroups", web).
		has("AutoScalingGroups.MaxSize", "6", "AutoScalingGroups.Tags.Value", "web").all("AutoScalingGroups.Instances.InstanceId")
	if launched := w.launched(); len(launched) != 5 || slices.Contains(before, after[0]) || slices.Contains(before, after[1]) {
		t.Errorf("the refresh made %v of %v; launched in all: %v", after, before, launched)
	}
	replacement := u.call("autoscaling.DescribeLaunchConfigurations", `{}`).at("LaunchConfigurations.LaunchConfigurationName")
	if replacement == configuration {
		t.Errorf("the launch configuration %s was not replaced", configuration)
	}
	describe(workers).has("AutoScalingGroups.LaunchConfigurationName", replacement, "AutoScalingGroups.Instances.InstanceId", worker)

	// An import reads everything from AS alone.
	w.must(os.Remove(filepath.Join(tofu.dir, "terraform.tfstate")))
	var imports strings.Builder
	for address, id := range map[string]string{
		"aws_launch_template.web":                   describe(web).at("AutoScalingGroups.LaunchTemplate.LaunchTemplateId"),
		"aws_launch_configuration.workers":          replacement,
		"aws_autoscaling_group.web":                 "web",
		"aws_autoscaling_group.workers":             "Shop Workers",
		"aws_autoscaling_policy.cpu":                "web/cpu",
		"aws_autoscaling_policy.forecast":           "web/forecast",
		"aws_autoscaling_policy.grow":               "Shop Workers/grow",
		"aws_autoscaling_policy.shrink":             "Shop Workers/shrink",
		"aws_autoscaling_lifecycle_hook.finish_job": "Shop Workers/finish-job",
		"aws_autoscaling_schedule.sale":             "Shop Workers/sale",
		"aws_cloudwatch_metric_alarm.backlog":       "backlog > 100",
		"aws_cloudwatch_metric_alarm.idle":          "workers are idle",
	} {
		fmt.Fprintf(&imports, "import {\n  to = %s\n  id = %q\n}\n", address, id)
	}
	tofu.write("imports.tf", imports.String())
	imported := tofu.run("apply", "-auto-approve", "-var", "release=2")
	tofu.shows(imported, `12 imported, 0 added, \d changed, 0 destroyed`)
	for _, change := range changedAttribute.FindAllStringSubmatch(imported, -1) {
		if !slices.Contains(onlyInTerraform, change[1]) {
			t.Errorf("%s differs after the import:\n%s", change[1], imported)
		}
	}

	tofu.shows(tofu.run("destroy", "-auto-approve", "-var", "release=2"), "12 destroyed")
	describe(`{}`).has("AutoScalingGroups", "")
	w.eventually("only the image's configuration is left", func() error {
		if left := w.asctl("configuration", "list", "-o", "name"); len(strings.Fields(left)) != 1 || !strings.Contains(left, webImage) {
			return errors.New(left)
		}
		return nil
	})
}

// changedAttribute matches a change of a resource's own attribute or block in a plan.
var changedAttribute = regexp.MustCompile(`(?m)^ {6}[-+~] (\w+)`)

// onlyInTerraform are the attributes that tell the provider how to act. No import can read them.
var onlyInTerraform = []string{
	"force_delete", "force_delete_warm_pool", "ignore_failed_scaling_activities", "instance_refresh",
	"wait_for_capacity_timeout", "wait_for_elb_capacity",
}

// openTofu works on copies of files, with the provider from a mirror on disk.
type openTofu struct {
	*world
	program, dir string
}

func newOpenTofu(w *world, files ...string) openTofu {
	const source, version = "mirror.invalid/hashicorp/aws", "6.46.0"
	o := openTofu{w, w.installed("bin/tofu"), w.TempDir()}
	platform, mirror := runtime.GOOS+"_"+runtime.GOARCH, w.TempDir()
	provider, _ := filepath.Glob(filepath.Join(w.installed("plugins"), "*/hashicorp/aws", version, platform, "*"))
	if len(provider) != 1 {
		w.Fatalf("want one aws provider %s, found %v", version, provider)
	}
	mirrored := filepath.Join(mirror, source, version, platform)
	w.must(os.MkdirAll(mirrored, 0o700))
	w.must(os.Symlink(provider[0], filepath.Join(mirrored, filepath.Base(provider[0]))))
	o.write("tofurc", fmt.Sprintf("provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", mirror))
	o.write("terraform.tfvars", fmt.Sprintf("endpoint = %q\n", w.endpoint))
	for _, file := range files {
		text, err := os.ReadFile(file)
		w.must(err)
		o.write(filepath.Base(file), strings.Replace(string(text), `"hashicorp/aws"`, `"`+source+`"`, 1))
	}
	return o
}

func (o openTofu) write(name, text string) {
	o.must(os.WriteFile(filepath.Join(o.dir, name), []byte(text), 0o600))
}

func (o openTofu) try(args ...string) (string, error) {
	env := append(o.awsEnv(), "TF_CLI_CONFIG_FILE="+filepath.Join(o.dir, "tofurc"), "TF_INPUT=0", "TF_IN_AUTOMATION=1", "GOGC=400")
	return o.command(env, o.program, slices.Concat([]string{"-chdir=" + o.dir}, args, []string{"-no-color"})...)
}

func (o openTofu) run(args ...string) string {
	o.Helper()
	out, err := o.try(args...)
	o.must(err)
	return out
}

func (o openTofu) shows(out string, patterns ...string) {
	o.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(out) {
			o.Fatalf("OpenTofu does not show %q:\n%s", pattern, out)
		}
	}
}
