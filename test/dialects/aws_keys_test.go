package dialects

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestAWSRejectsBadCredentialsAndKeepsNoSecret(t *testing.T) {
	tier.Soak(t, "dialects")
	t.Parallel()
	w := start(t)
	var signatures []string
	// user has a client that does not retry, and passes each signed request to change.
	user := func(key accessKey, change func(*http.Request)) awsUser {
		config := w.awsConfig(key)
		client := config.HTTPClient
		config.RetryMaxAttempts, config.HTTPClient = 1, doer(func(r *http.Request) (*http.Response, error) {
			_, signature, _ := strings.Cut(r.Header.Get("Authorization"), "Signature=")
			if signatures = append(signatures, signature); change != nil {
				change(r)
			}
			return client.Do(r)
		})
		return awsUser{w, w.goSDK(config)}
	}
	const set, setTwo = "autoscaling.SetDesiredCapacity", `{"AutoScalingGroupName": "web", "DesiredCapacity": 2}`
	owner := user(w.key, nil)
	owner.call("autoscaling.CreateLaunchConfiguration", `{"LaunchConfigurationName": %s, "ImageId": "ami-1", "InstanceType": "t3.nano"}`, oddText)
	for _, name := range []string{"web", oddText} {
		owner.call("autoscaling.CreateAutoScalingGroup", `{"AutoScalingGroupName": %s, "LaunchConfigurationName": %s, "MinSize": 0, "MaxSize": 4,
			"AvailabilityZones": ["us-east-1a"]}`, name, oddText)
	}
	owner.call("autoscaling.DescribeAutoScalingGroups", `{"AutoScalingGroupNames": [%s]}`, oddText).
		has("AutoScalingGroups.AutoScalingGroupName", oddText, "AutoScalingGroups.LaunchConfigurationName", oddText)

	wrong := user(accessKey{w.key.ID, strings.Repeat("0", 40)}, nil)
	wrong.rejected("SignatureDoesNotMatch", set, setTwo)
	wrong.rejected("SignatureDoesNotMatch", "cloudwatch.DescribeAlarms", `{}`)

	user(w.key, func(r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte("DesiredCapacity=2"), []byte("DesiredCapacity=4"), 1)))
	}).rejected("SignatureDoesNotMatch", set, setTwo)

	late := autoscaling.NewFromConfig(w.awsConfig(w.key), func(o *autoscaling.Options) { o.RetryMaxAttempts, o.HTTPSignerV4 = 1, lateSigner{} })
	_, err := late.SetDesiredCapacity(t.Context(), &autoscaling.SetDesiredCapacityInput{AutoScalingGroupName: new("web"), DesiredCapacity: new(int32(2))})
	if err == nil || !strings.Contains(err.Error(), " RequestExpired: ") {
		t.Errorf("a request that was signed 20 minutes ago: %v", err)
	}

	viewerKey := w.newKey("viewer@default")
	viewer := user(viewerKey, nil)
	viewer.call("autoscaling.DescribeAutoScalingGroups", `{"AutoScalingGroupNames": ["web"]}`).has("AutoScalingGroups.MaxSize", "4")
	viewer.rejected("AccessDenied", set, setTwo)
	w.asctl("access-key", "revoke", viewerKey.ID)
	w.eventually("the revoked key is rejected", func() error { // a follower may take a second
		if _, err := viewer.try("autoscaling.DescribeAutoScalingGroups", `{}`); err == nil {
			return errors.New("it is accepted")
		}
		return nil
	})
	viewer.rejected("InvalidClientTokenId", "autoscaling.DescribeAutoScalingGroups", `{}`)

	// The key selects the namespace, so the groups of others do not exist for it.
	w.asctl("namespace", "create", "other")
	otherKey := w.newKey("editor@other")
	other := user(otherKey, nil)
	other.call("autoscaling.DescribeAutoScalingGroups", `{}`).has("AutoScalingGroups", "")
	other.rejected("ValidationError", set, setTwo)

	if desired, launched := w.desired("web"), w.launched(); desired != 0 || len(launched) > 0 {
		t.Errorf("after rejected calls, desired is %d and %v were launched", desired, launched)
	}
	w.checkNowhere(append(signatures, w.key.Secret, viewerKey.Secret, otherKey.Secret))
}

type doer func(*http.Request) (*http.Response, error)

func (d doer) Do(r *http.Request) (*http.Response, error) { return d(r) }

// lateSigner signs correctly, with a clock that is 20 minutes behind.
type lateSigner struct{}

func (lateSigner) SignHTTP(ctx context.Context, key aws.Credentials, r *http.Request, hash, service, region string, now time.Time,
	options ...func(*v4.SignerOptions),
) error {
	return v4.NewSigner().SignHTTP(ctx, key, r, hash, service, region, now.Add(-20*time.Minute), options...)
}

// tokenText matches a whole token, but not its public id.
var tokenText = regexp.MustCompile(`as_[0-9a-f]{8}_[\w-]{43}`)

// checkNowhere searches a saved snapshot and all that the nodes have written for the secrets, the master key and tokens.
func (w *world) checkNowhere(secrets []string) {
	w.Helper()
	masterKey, err := os.ReadFile(nodes.MasterKeyFile(w.Dir))
	w.must(err)
	secrets = append(secrets, strings.TrimSpace(string(masterKey)))
	saved := filepath.Join(w.Dir, "saved")
	w.asctl("snapshot", "save", saved)
	places := map[string]string{"the list of keys": w.asctl("access-key", "list", "-o", "json")}
	w.Stop()
	var audit string
	w.must(filepath.WalkDir(w.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || path == nodes.MasterKeyFile(w.Dir) {
			return err
		}
		content, err := os.ReadFile(path)
		if at := bytes.Index(content, []byte("\x1f\x8b\x08")); at >= 0 {
			if packed, err := gzip.NewReader(bytes.NewReader(content[at:])); err == nil {
				plain, _ := io.ReadAll(packed)
				content = append(content, plain...)
			}
		}
		if places[path] = string(content); entry.Name() == "audit.jsonl" {
			audit += string(content)
		}
		return err
	}))
	if !strings.Contains(places[saved], w.key.ID) || !strings.Contains(audit, "CreateGroup") || !strings.Contains(audit, "UNAUTHENTICATED") {
		w.Errorf("the search cannot read the key's id in the snapshot, or the calls in the audit log:\n%s", audit)
	}
	for place, text := range places {
		for _, secret := range secrets {
			if strings.Contains(text, secret) {
				w.Errorf("%s has the secret %s", place, secret)
			}
		}
		if token := tokenText.FindString(text); token != "" {
			w.Errorf("%s has the token %s", place, token)
		}
	}
}
