package dialects

import (
	"fmt"
	"testing"

	"github.com/asctl/as/test/tier"
)

// Without a pool, nothing but the warm-up tells AS that a program does not listen yet.
func TestARefreshWaitsForItsWarmup(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	w.asctl("configuration", "update", webImage, "--env", "START_DELAY=4s")
	u := awsUser{w, w.goSDK(w.awsConfig(w.key))}
	u.call("autoscaling.CreateLaunchConfiguration", `{"LaunchConfigurationName": "slow", "ImageId": %s, "InstanceType": "t3.micro"}`, webImage)
	preferences := map[string]string{
		"half": `{"InstanceWarmup": 15, "MinHealthyPercentage": 50}`,
		"all":  `{"MinHealthyPercentage": 100, "MaxHealthyPercentage": 150}`,
	}
	least := map[string]int{"half": 1, "all": 2}
	for group := range least {
		u.call("autoscaling.CreateAutoScalingGroup",
			`{"AutoScalingGroupName": %s, "LaunchConfigurationName": "slow", "MinSize": 2, "MaxSize": 2}`, group)
	}
	u.call("autoscaling.UpdateAutoScalingGroup", `{"AutoScalingGroupName": "all", "DefaultInstanceWarmup": 15}`)
	w.eventually("all instances serve", func() error {
		if n := w.serving("half") + w.serving("all"); n < 4 {
			return fmt.Errorf("%d do", n)
		}
		return nil
	})
	for group, p := range preferences {
		u.call("autoscaling.StartInstanceRefresh", `{"AutoScalingGroupName": %s, "Preferences": `+p+`}`, group)
	}
	w.leader().Kill()
	w.leader()
	w.eventually("both refreshes succeed", func() (err error) {
		for group, want := range least {
			if n := w.serving(group); n < want {
				t.Fatalf("%d instances of group %s serve, want %d", n, group, want)
			}
			var g struct{ Refresh struct{ State string } }
			if w.get("groups/"+group, &g) != nil || g.Refresh.State != "SUCCESSFUL" {
				err = fmt.Errorf("%s is %s", group, g.Refresh.State)
			}
		}
		return err
	})
	if launched := w.launched(); len(launched) != 8 {
		t.Errorf("%v were launched, want one for each of the four", launched)
	}
}

// serving asks each instance of a group for a page, and counts the answers.
func (w *world) serving(group string) (count int) {
	var list struct {
		Instances []struct{ Addresses []string }
	}
	w.eventually("the instances are listed", func() error { return w.get("groups/"+group+"/instances", &list) })
	for _, i := range list.Instances {
		if len(i.Addresses) > 0 && servedAt(i.Addresses[0]+":8080") != "" {
			count++
		}
	}
	return count
}
