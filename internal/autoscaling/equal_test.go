package autoscaling_test

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm/codec/codectest"
)

func TestEqualComparesEveryField(t *testing.T) {
	wantEveryFieldCompared(t, func(a, b *autoscaling.BalancerRef) bool { return a.Equal(*b) })
	wantEveryFieldCompared(t, (*autoscaling.Published).Equal)
}

func wantEveryFieldCompared[T any](t *testing.T, equal func(a, b *T) bool) {
	t.Helper()
	for seed := range uint64(10) { // a random value may be zero
		var a, b T
		codectest.Fill(rand.New(rand.NewPCG(seed, 1)), &a, 1)
		codectest.Fill(rand.New(rand.NewPCG(seed, 1)), &b, 1)
		if !equal(&a, &b) {
			t.Fatalf("%+v differs from its copy", a)
		}
		var clearEach func(path string, v reflect.Value)
		clearEach = func(path string, v reflect.Value) {
			if v.IsZero() {
				return
			}
			was := reflect.ValueOf(v.Interface())
			v.SetZero()
			if equal(&a, &b) {
				t.Fatalf("Equal ignores %s", path)
			}
			v.Set(was)
			switch v.Kind() {
			case reflect.Pointer:
				clearEach(path, v.Elem())
			case reflect.Slice:
				clearEach(path+"[0]", v.Index(0))
			case reflect.Struct:
				for f, value := range v.Fields() {
					clearEach(path+"."+f.Name, value)
				}
			}
		}
		clearEach(reflect.TypeFor[T]().Name(), reflect.ValueOf(&b).Elem())
	}
}
