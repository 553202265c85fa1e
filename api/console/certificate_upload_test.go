package console

import (
	"encoding/pem"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// A refusal stands at the field that was used, whether the console finds it or the API.
func TestCertificates_refusalAtItsField(t *testing.T) {
	t.Parallel()
	api, _ := setupAPI()
	api.set("POST /subscriptions/1/certificates", model.Invalid("certificateContent", "is refused"))
	c := newConsole(t, api)
	cert := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: dispatchtest.NewCA(t).Certificate().Raw}))
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("key")}))
	for _, tt := range []struct{ pasted, field, content, says string }{
		{"", fieldCertificateFile, cert + key, "Certificate file: Is refused"},
		{cert, fieldKeyFile, key, "Private key file: Is refused"},
		{cert + key, fieldChainFile, cert, "Or paste PEM: Is refused"},
		{cert + key, fieldChainFile, "hello!", "Chain file: Contains no certificate"},
		{cert, fieldKeyFile, "", "Private key file: Is an empty file"},
	} {
		res := postFile(t, c, "/new-certificate", url.Values{"certificateId": {"c"}, fieldPasted: {tt.pasted}}, tt.field, []byte(tt.content))
		if body := res.Body.String(); res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, tt.says) || strings.Contains(body, "PRIVATE KEY") {
			t.Errorf("%d, want %q\n%s", res.Code, tt.says, body)
		}
	}
}
