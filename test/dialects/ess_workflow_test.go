package dialects

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	openapi "github.com/alibabacloud-go/darabonba-openapi/v2/client"
	"github.com/aliyun/alibaba-cloud-sdk-go/sdk/utils"

	"github.com/asctl/as/test/tier"
)

// The workflow is Alibaba's: create a group, a configuration, a rule and a task, enable the group, and execute the rule.
func TestESSRunsTheDocumentedWorkflowAndRejectsBadCredentials(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	for _, sdk := range essSDKs {
		runESSWorkflow(sdk.user(w, w.key, w.endpoint))
	}
	rejectBadESSCredentials(w)
}

func runESSWorkflow(u essUser) {
	group := u.call("ess.CreateScalingGroup", `{"MinSize": 0, "MaxSize": 3, "VSwitchIds": ["vsw-bp1a"],
		"LoadBalancerIds": "[\"lb-bp15z\"]", "DBInstanceIds": "[\"rm-bp1x7\"]"}`).at("ScalingGroupId")
	configuration := u.call("ess.CreateScalingConfiguration", `{"ScalingGroupId": %s, "ImageId": %s, "SecurityGroupId": "sg-1"}`,
		group, webImage).at("ScalingConfigurationId")
	ari := u.call("ess.CreateScalingRule", `{"ScalingGroupId": %s, "AdjustmentType": "QuantityChangeInCapacity", "AdjustmentValue": 2}`,
		group).at("ScalingRuleAri")
	tomorrow := time.Now().UTC().Add(24 * time.Hour).Format("2006-01-02T15:04Z")
	task := u.call("ess.CreateScheduledTask", `{"ScheduledAction": %s, "LaunchTime": %s, "RecurrenceType": "Daily", "RecurrenceValue": "1"}`,
		ari, tomorrow).at("ScheduledTaskId")
	u.call("ess.DescribeScheduledTasks", `{"ScheduledTaskIds": [%s]}`, task).
		has("ScheduledTasks.LaunchTime", tomorrow, "ScheduledTasks.RecurrenceType", "Daily", "ScheduledTasks.ScalingGroupId", group)
	u.rejected("IncorrectScalingGroupStatus", "ess.ExecuteScalingRule", `{"ScalingRuleAri": %s}`, ari)
	u.call("ess.EnableScalingGroup", `{"ScalingGroupId": %s, "ActiveScalingConfigurationId": %s}`, group, configuration)

	activity := u.call("ess.ExecuteScalingRule", `{"ScalingRuleAri": %s}`, ari).at("ScalingActivityId")
	u.await("ScalingActivities.StatusCode", "Successful", "ess.DescribeScalingActivities", `{"ScalingActivityIds": [%s]}`, activity)
	instances := u.call("ess.DescribeScalingInstances", `{"ScalingGroupId": %s}`, group).has("ScalingInstances.LifecycleState", "InService,InService")
	for _, address := range instances.all("ScalingInstances.PrivateIpAddress") {
		if !slices.Contains(strings.Fields(u.listed("db")), address) {
			u.Errorf("the database's list lacks %s:\n%s", address, u.listed("db"))
		}
	}
	for _, id := range instances.all("ScalingInstances.InstanceId") {
		u.awaitServed(id)
	}

	u.call("ess.DeleteScalingGroup", `{"ScalingGroupId": %s, "ForceDelete": true}`, group)
	u.await("TotalCount", "0", "ess.DescribeScalingGroups", `{}`)
	for _, address := range instances.all("ScalingInstances.PrivateIpAddress") {
		if slices.Contains(strings.Fields(u.listed("db")), address) {
			u.Errorf("the database's list still has %s", address)
		}
	}
}

func rejectBadESSCredentials(w *world) {
	const modify, toTwo = "ess.ModifyScalingGroup", `{"ScalingGroupId": "asg-web", "MaxSize": 2}`
	owner := essSDKs[0].user(w, w.key, w.endpoint)
	owner.call("ess.CreateScalingGroup", `{"ScalingGroupName": "web", "MinSize": 0, "MaxSize": 1}`)
	w.asctl("namespace", "create", "other")
	viewer, stranger, revoked := w.newKey("viewer@default"), w.newKey("editor@other"), w.newKey("editor@default")
	w.asctl("access-key", "revoke", revoked.ID)
	changedQuery := w.relay(func(r *http.Request) { r.URL.RawQuery = strings.Replace(r.URL.RawQuery, "MaxSize=2", "MaxSize=3", 1) })
	changedBody := w.relay(func(r *http.Request) { r.Body, r.ContentLength = io.NopCloser(strings.NewReader("MinSize=1")), 9 })
	unchanged := w.relay(func(*http.Request) {})

	for _, sdk := range essSDKs {
		sdk.user(w, w.key, unchanged).call("ess.DescribeScalingGroups", `{}`).has("TotalCount", "1")
		sdk.user(w, w.key, changedQuery).rejected("SignatureDoesNotMatch", modify, toTwo)
		sdk.user(w, w.key, changedBody).rejected("SignatureDoesNotMatch", modify, toTwo)
		sdk.user(w, accessKey{w.key.ID, strings.Repeat("0", 40)}, w.endpoint).rejected("SignatureDoesNotMatch", modify, toTwo)
		sdk.user(w, viewer, w.endpoint).rejected("Forbidden", modify, toTwo)
		// The key selects the namespace, so the groups of others do not exist for it.
		sdk.user(w, stranger, w.endpoint).rejected("InvalidScalingGroupId.NotFound", modify, toTwo)
		sdk.user(w, stranger, w.endpoint).call("ess.DescribeScalingGroups", `{}`).has("TotalCount", "0")
		gone := sdk.user(w, revoked, w.endpoint)
		w.eventually("the revoked key is rejected", func() error { // a follower may take a second
			if out, err := gone.try("ess.DescribeScalingGroups", `{}`); err == nil {
				return fmt.Errorf("it returns %v", out.value)
			}
			return nil
		})
		gone.rejected("InvalidAccessKeyId.NotFound", modify, toTwo)
	}

	// Both requests are signed correctly, for a time 20 minutes ago.
	earlier := time.Now().UTC().Add(-20 * time.Minute).Format(time.RFC3339)
	late := w.client2022(w.key, w.endpoint)
	late.GlobalParameters = &openapi.GlobalParameters{Headers: map[string]*string{"x-acs-date": &earlier}}
	w.user2022(late).rejected("InvalidTimeStamp.Expired", modify, toTwo)
	essSDKs[0].user(w, w.key, w.relay(func(r *http.Request) {
		query := r.URL.Query()
		query.Set("Timestamp", earlier)
		query.Del("Signature")
		query.Set("Signature", utils.ShaHmac1("POST&%2F&"+url.QueryEscape(query.Encode()), w.key.Secret+"&"))
		r.URL.RawQuery = query.Encode()
	})).rejected("InvalidTimeStamp.Expired", modify, toTwo)

	// The SDK of 2022 can also use the signature of 2014.
	old := w.client2022(w.key, w.endpoint)
	old.SignatureAlgorithm = new("v2")
	w.user2022(old).call("ess.DescribeScalingGroups", `{}`).has("ScalingGroups.MaxSize", "1", "ScalingGroups.MinSize", "0")
	w.checkNowhere([]string{w.key.Secret, viewer.Secret, stranger.Secret, revoked.Secret})
}

// relay returns an endpoint without TLS that changes each signed request on its way to the cluster.
func (w *world) relay(change func(*http.Request)) string {
	server := httptest.NewServer(&httputil.ReverseProxy{Transport: w.transport(), Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "https", w.address
		change(r.Out)
	}})
	w.Cleanup(server.Close)
	return server.URL
}
