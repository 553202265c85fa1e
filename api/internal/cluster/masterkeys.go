package cluster

import (
	"net/http"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	masterKeysPath = "/cluster/1/master-keys"
	rotatePath     = masterKeysPath + "/rotate"
)

// masterKeyHandler serves master keys.
type masterKeyHandler struct{ keys rest.MasterKeys }

func (h *masterKeyHandler) routes() []rest.Route {
	const admin = model.ScopeAdminCluster
	return []rest.Route{
		{Method: http.MethodGet, Path: masterKeysPath, Scope: admin, NoQuery: true, Handle: h.showMasterKeys},
		{Method: http.MethodPost, Path: rotatePath, Scope: admin, NoBody: true, Handle: h.rotateMasterKey},
	}
}

func (h *masterKeyHandler) showMasterKeys(r *rest.Request) error {
	st, err := h.keys.MasterKeys(r.Context())
	if err != nil {
		return err
	}
	st.Nodes, st.Unreachable, st.Accounts, st.Damaged = rest.NonNil(st.Nodes), rest.NonNil(st.Unreachable), rest.NonNil(st.Accounts), rest.NonNil(st.Damaged)
	for i := range st.Nodes {
		st.Nodes[i].Keys = rest.NonNil(st.Nodes[i].Keys)
	}
	return r.JSON(http.StatusOK, st)
}

// rotateMasterKey answers when the new key is in use. The accounts that are there
// follow, which GET shows.
func (h *masterKeyHandler) rotateMasterKey(r *rest.Request) error {
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.keys.RotateMasterKey(ctx, r.Caller.Actor); err != nil {
		return err
	}
	return r.NoContent()
}
