package dialects

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"strings"
	"time"

	openapi "github.com/alibabacloud-go/darabonba-openapi/v2/client"
	ess2022 "github.com/alibabacloud-go/ess-20220222/v2/client"
	util "github.com/alibabacloud-go/tea-utils/v2/service"
	"github.com/alibabacloud-go/tea/tea"
	"github.com/aliyun/alibaba-cloud-sdk-go/sdk"
	"github.com/aliyun/alibaba-cloud-sdk-go/sdk/auth/credentials"
	sdkerrors "github.com/aliyun/alibaba-cloud-sdk-go/sdk/errors"
	"github.com/aliyun/alibaba-cloud-sdk-go/sdk/requests"
	ess2014 "github.com/aliyun/alibaba-cloud-sdk-go/services/ess"
)

const (
	essRegion   = "cn-hangzhou"
	essAttempts = 20
)

// essUser calls operations such as "ess.EnableScalingGroup" through the structs of an SDK. Inputs and outputs have the
// form of 2022.
type essUser = awsUser

// essSDKs return a user for an endpoint such as https://127.0.0.1:1.
var essSDKs = []struct {
	name string
	user func(w *world, key accessKey, endpoint string) essUser
}{
	{"2014", func(w *world, key accessKey, endpoint string) essUser { return w.user2014(w.client2014(key, endpoint)) }},
	{"2022", func(w *world, key accessKey, endpoint string) essUser { return w.user2022(w.client2022(key, endpoint)) }},
}

func (w *world) client2014(key accessKey, endpoint string) *ess2014.Client {
	scheme, address, _ := strings.Cut(endpoint, "://")
	config := sdk.NewConfig().WithScheme(scheme).WithAutoRetry(true).WithMaxRetryTime(essAttempts).WithTimeout(timeout).
		WithHttpTransport(w.transport())
	client, err := ess2014.NewClientWithOptions(essRegion, config, credentials.NewAccessKeyCredential(key.ID, key.Secret))
	w.must(err)
	client.Domain = address
	client.SetNoProxy(address)
	return client
}

func (w *world) client2022(key accessKey, endpoint string) *ess2022.Client {
	scheme, address, _ := strings.Cut(endpoint, "://")
	ca, err := os.ReadFile(w.caFile())
	w.must(err)
	client, err := ess2022.NewClient(&openapi.Config{
		AccessKeyId: &key.ID, AccessKeySecret: &key.Secret, RegionId: new(essRegion), Protocol: &scheme, Endpoint: &address,
		NoProxy: &address, Ca: new(string(ca)), ReadTimeout: new(int(timeout.Milliseconds())),
	})
	w.must(err)
	return client
}

// isTransient reports whether a caller would repeat the call.
func isTransient(err error) bool {
	if e, ok := errors.AsType[*tea.SDKError](err); ok {
		return tea.IntValue(e.StatusCode) >= http.StatusInternalServerError
	}
	return err != nil
}

func (w *world) user2022(client *ess2022.Client) essUser {
	return essUser{w, func(_, operation, input string) ([]byte, error) {
		method := reflect.ValueOf(client).MethodByName(operation + "WithOptions")
		request := reflect.New(method.Type().In(0).Elem())
		decoder := json.NewDecoder(strings.NewReader(input))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(request.Interface()); err != nil {
			return nil, err
		}
		var out []reflect.Value
		for range essAttempts { // this SDK repeats no call whose connection has failed
			out = method.Call([]reflect.Value{request, reflect.ValueOf(&util.RuntimeOptions{})})
			err, _ := out[1].Interface().(error)
			if !isTransient(err) {
				break
			}
			time.Sleep(time.Second / 2)
		}
		if err, failed := out[1].Interface().(error); failed {
			if e, ok := errors.AsType[*tea.SDKError](err); ok {
				err = fmt.Errorf("error %s: %s", tea.StringValue(e.Code), tea.StringValue(e.Message))
			}
			return nil, err
		}
		return json.Marshal(out[0].Elem().FieldByName("Body").Interface())
	}}
}

func (w *world) user2014(client *ess2014.Client) essUser {
	return essUser{w, func(_, operation, input string) ([]byte, error) {
		method := reflect.ValueOf(client).MethodByName(operation)
		request, base := reflect.New(method.Type().In(0).Elem()), &requests.RpcRequest{}
		base.InitWithApiInfo("Ess", "2014-08-28", operation, "ess", "openAPI") // as the SDK's Create…Request functions do
		base.Method = requests.POST
		request.Elem().FieldByName("RpcRequest").Set(reflect.ValueOf(base))
		var members any
		w.must(json.Unmarshal([]byte(input), &members))
		w.fill2014(request, members)
		out := method.Call([]reflect.Value{request})
		if err, failed := out[1].Interface().(error); failed {
			if e, ok := errors.AsType[*sdkerrors.ServerError](err); ok {
				err = fmt.Errorf("error %s: %s", e.ErrorCode(), e.Message())
			}
			return nil, err
		}
		text, err := json.Marshal(out[0].Interface())
		w.must(errors.Join(err, json.Unmarshal(text, &members)))
		return json.Marshal(unwrapLists(members))
	}}
}

// fill2014 sets a request of 2014, whose values are all texts and whose lists mostly have singular names.
func (w *world) fill2014(to reflect.Value, from any) {
	if to.Kind() == reflect.Pointer {
		if to.IsNil() {
			to.Set(reflect.New(to.Type().Elem()))
		}
		to = to.Elem()
	}
	switch from := from.(type) {
	case map[string]any:
		for name, value := range from {
			field := to.FieldByName(name)
			for _, other := range []string{strings.TrimSuffix(name, "s"), strings.TrimSuffix(name, "es"), strings.ToUpper(name[:1]) + name[1:]} {
				if !field.IsValid() {
					field = to.FieldByName(other)
				}
			}
			if !field.IsValid() {
				w.Fatalf("%s has no member %s", to.Type(), name)
			}
			w.fill2014(field, value)
		}
	case []any:
		to.Set(reflect.MakeSlice(to.Type(), len(from), len(from)))
		for i, item := range from {
			w.fill2014(to.Index(i), item)
		}
	default:
		to.SetString(fmt.Sprint(from))
	}
}

// unwrapLists turns each {"Item": [...]} of a response of 2014 into its list.
func unwrapLists(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			if _, isList := member.([]any); len(v) == 1 && (isList || member == nil) {
				return unwrapLists(member)
			}
			v[name] = unwrapLists(member)
		}
	case []any:
		for i := range v {
			v[i] = unwrapLists(v[i])
		}
	}
	return value
}
