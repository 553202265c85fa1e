package accounts

import (
	"fmt"
	"net/http"
	"strings"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// maxWarnedKeys is how many keys the warning about a removed user names.
const maxWarnedKeys = 10

// userKeysHandler finds the API keys that a user has created, which outlive the user.
type userKeysHandler struct {
	reader rest.ConfigReader
}

func (h *userKeysHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: accountPath + "/users/{username}/keys", Scope: model.ScopeAccountsManage, Linearize: true, Handle: h.list},
	}
}

// page finds the keys in the accounts whose keys the caller may see.
func (h *userKeysHandler) page(r *rest.Request, page, size int) (model.Page[model.Key], error) {
	account := r.Caller.Account
	if model.ScopeAdminAccounts.Allows(r.Caller.Scopes) {
		account = ""
	}
	return h.reader.KeysCreatedBy(r.Param("username"), account, page, size)
}

// list also answers for a deleted user, whose keys matter most.
func (h *userKeysHandler) list(r *rest.Request) error {
	page, size, err := r.PageParams()
	if err != nil {
		return err
	}
	keys, err := h.page(r, page, size)
	if err != nil {
		return err
	}
	return rest.RespondPage(r, keys, keyWire)
}

// warn names the keys of the user who has just been deleted or disabled.
func (h *userKeysHandler) warn(r *rest.Request) {
	keys, err := h.page(r, 0, maxWarnedKeys)
	if err != nil || keys.Total == 0 { // the change is made, and its response must say so
		return
	}
	var names []string
	for _, k := range keys.Items {
		names = append(names, k.ID+" in account "+k.Account)
	}
	if more := keys.Total - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	r.Warn("the API keys that " + r.Param("username") + " created are not affected, so delete those that are not needed: " + strings.Join(names, ", "))
}
