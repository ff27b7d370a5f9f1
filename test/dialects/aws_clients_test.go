package dialects

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch"

	"github.com/asctl/as/test/tier"
)

const awsRegion = "us-east-1"

// awsClient calls an operation. The input and the output are JSON with the member names of AWS.
type awsClient func(service, operation, input string) (output []byte, err error)

// need returns the path of an installed program. Without it the test is skipped, or fails in CI.
func (w *world) need(program, path string) string {
	w.Helper()
	tier.NeedNamed(w, program)
	if _, err := os.Stat(path); err != nil {
		w.Skipf("%v; make test-dialects installs it", err)
	}
	return path
}

// installed returns the path of a file in the conda environment of the clients.
func (w *world) installed(path string) string {
	w.Helper()
	return w.need("aws-clients", filepath.Join(cmp.Or(os.Getenv("AS_CLIENTS"), "/opt/aws-clients"), path))
}

// awsEnv sends every service to the cluster, and turns off the search for other credentials.
func (w *world) awsEnv() []string {
	return []string{
		"AWS_ENDPOINT_URL=" + w.endpoint, "AWS_CA_BUNDLE=" + w.caFile(), "AWS_DEFAULT_REGION=" + awsRegion,
		"AWS_ACCESS_KEY_ID=" + w.key.ID, "AWS_SECRET_ACCESS_KEY=" + w.key.Secret,
		"AWS_EC2_METADATA_DISABLED=true", "CHECKPOINT_DISABLE=1", "AWS_RETRY_MODE=standard", "AWS_MAX_ATTEMPTS=8",
	}
}

var wordStart = regexp.MustCompile(`(.)([A-Z])`)

// words turns PutMetricData into put-metric-data, or put_metric_data.
func words(operation, separator string) string {
	return strings.ToLower(wordStart.ReplaceAllString(operation, "${1}"+separator+"${2}"))
}

func (w *world) awsCLI() awsClient {
	program := w.installed("bin/aws")
	return func(service, operation, input string) ([]byte, error) {
		out, err := w.command(w.awsEnv(), program, service, words(operation, "-"), "--cli-input-json", input, "--output", "json")
		return []byte(cmp.Or(out, "{}")), err
	}
}

// boto3 starts one interpreter for all calls of the test.
func (w *world) boto3(python string) awsClient {
	c := exec.CommandContext(w.Context(), python, "testdata/call_boto3.py")
	c.Env, c.Stderr = append(w.awsEnv(), "HOME="+w.Dir), os.Stderr
	stdin, err := c.StdinPipe()
	w.must(err)
	stdout, err := c.StdoutPipe()
	w.must(err)
	w.must(c.Start())
	w.Cleanup(func() { c.Wait() })
	calls, results := json.NewEncoder(stdin), json.NewDecoder(stdout)
	return func(service, operation, input string) ([]byte, error) {
		var result struct {
			Output json.RawMessage
			Error  string
		}
		w.must(calls.Encode([]any{service, words(operation, "_"), json.RawMessage(input)}))
		w.must(results.Decode(&result))
		if result.Error != "" {
			return nil, errors.New(result.Error)
		}
		return result.Output, nil
	}
}

func (w *world) awsConfig(key accessKey) aws.Config {
	return aws.Config{
		Region: awsRegion, BaseEndpoint: &w.endpoint, HTTPClient: &http.Client{Transport: w.transport()}, RetryMaxAttempts: 8,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret}, nil
		}),
	}
}

// goSDK has Auto Scaling and CloudWatch. The SDK's package for EC2 takes minutes to compile.
func (w *world) goSDK(config aws.Config) awsClient {
	clients := map[string]any{"autoscaling": autoscaling.NewFromConfig(config), "cloudwatch": cloudwatch.NewFromConfig(config)}
	return func(service, operation, input string) ([]byte, error) {
		method := reflect.ValueOf(clients[service]).MethodByName(operation)
		in := reflect.New(method.Type().In(1).Elem())
		decoder := json.NewDecoder(strings.NewReader(input))
		decoder.DisallowUnknownFields()
		w.must(decoder.Decode(in.Interface()))
		results := method.Call([]reflect.Value{reflect.ValueOf(w.Context()), in})
		if err, failed := results[1].Interface().(error); failed {
			return nil, err
		}
		return json.Marshal(results[0].Interface())
	}
}

// awsUser is a test's view of a client: calls must succeed, and outputs are read by paths.
type awsUser struct {
	*world
	client awsClient
}

// try calls an operation such as "autoscaling.ExecutePolicy". Each %s of the input is replaced with an argument as JSON.
func (u awsUser) try(operation, input string, args ...any) (output, error) {
	u.Helper()
	encoded := make([]any, len(args))
	for i, arg := range args {
		text, err := json.Marshal(arg)
		u.must(err)
		encoded[i] = text
	}
	service, operation, _ := strings.Cut(operation, ".")
	out := output{w: u.world}
	text, err := u.client(service, operation, fmt.Sprintf(input, encoded...))
	if err == nil {
		err = json.Unmarshal(text, &out.value)
	}
	return out, err
}

func (u awsUser) call(operation, input string, args ...any) output {
	u.Helper()
	out, err := u.try(operation, input, args...)
	u.must(err)
	return out
}

// rejected checks that the client reports an error with the code.
func (u awsUser) rejected(code, operation, input string, args ...any) {
	u.Helper()
	// Python writes "(CODE)" and Go " CODE: ".
	if _, err := u.try(operation, input, args...); err == nil || !regexp.MustCompile(`\(`+code+`\)| `+code+`: `).MatchString(err.Error()) {
		u.Errorf("%s: want the error %s, got %v", operation, code, err)
	}
}

// await repeats a call until the path has the value.
func (u awsUser) await(path, want, operation, input string, args ...any) (out output) {
	u.Helper()
	u.eventually(fmt.Sprintf("%s has %s = %s", operation, path, want), func() error {
		if out = u.call(operation, input, args...); out.at(path) != want {
			return fmt.Errorf("%v", out.value)
		}
		return nil
	})
	return out
}

// output is a decoded response.
type output struct {
	w     *world
	value any
}

// all returns the values at a path such as "AutoScalingGroups.Instances.InstanceId", through all elements of lists.
func (o output) all(path string) []string { return valuesAt(o.value, strings.Split(path, ".")) }

func valuesAt(value any, path []string) (found []string) {
	switch v := value.(type) {
	case nil:
	case []any:
		for _, element := range v {
			found = append(found, valuesAt(element, path)...)
		}
	case map[string]any:
		if len(path) == 0 {
			return []string{fmt.Sprint(v)}
		}
		return valuesAt(v[path[0]], path[1:])
	default:
		return []string{fmt.Sprint(v)}
	}
	return found
}

// at joins the values at a path with commas.
func (o output) at(path string) string { return strings.Join(o.all(path), ",") }

// has checks pairs of a path and its value.
func (o output) has(pairs ...string) output {
	o.w.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := o.at(pairs[i]); got != pairs[i+1] {
			o.w.Errorf("%s is %q, want %q, in %v", pairs[i], got, pairs[i+1], o.value)
		}
	}
	return o
}
