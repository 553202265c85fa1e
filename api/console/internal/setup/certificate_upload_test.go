package setup_test

import (
	"encoding/pem"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// A refusal stands at the field that was used, whether the console finds it or the API.
func TestCertificates_refusalAtItsField(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("POST /subscriptions/1/certificates", model.Invalid("certificateContent", "is refused"))
	c := consoletest.New(t, api)
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: dispatchtest.NewCA(t).Certificate().Raw}))
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("key")}))
	for _, tt := range []struct{ pasted, field, content, says string }{
		{"", setup.FieldCertificateFile, cert + key, "Certificate file: Is refused"},
		{cert, setup.FieldKeyFile, key, "Private key file: Is refused"},
		{cert + key, setup.FieldChainFile, cert, "Or paste PEM: Is refused"},
		{cert + key, setup.FieldChainFile, "hello!", "Chain file: Contains no certificate"},
		{cert, setup.FieldKeyFile, "", "Private key file: Is an empty file"},
	} {
		res := consoletest.PostFile(t, c, "/new-certificate", url.Values{"certificateId": {"c"}, setup.FieldPasted: {tt.pasted}}, tt.field, []byte(tt.content))
		if body := res.Body.String(); res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, tt.says) || strings.Contains(body, "PRIVATE KEY") {
			t.Errorf("%d, want %q\n%s", res.Code, tt.says, body)
		}
	}
}
