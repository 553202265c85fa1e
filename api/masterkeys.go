package api

import (
	"context"
	"net/http"

	"example.com/belfry/fsm/model"
)

const (
	masterKeysPath = "/cluster/1/master-keys"
	rotatePath     = masterKeysPath + "/rotate"
)

// MasterKeys looks at the master keys of all nodes, and changes the one in use.
type MasterKeys interface {
	// MasterKeys says which keys the nodes have and which are needed, also
	// without a quorum.
	MasterKeys(ctx context.Context) (MasterKeyStatus, error)
	// RotateMasterKey has the cluster use the newest key, when all nodes have it.
	// CodeConflict names a node that has not; CodeUnavailable: there is no quorum.
	RotateMasterKey(ctx context.Context, by model.Actor) error
}

// masterKeyHandler serves master keys.
type masterKeyHandler struct{ keys MasterKeys }

func (h *masterKeyHandler) routes() []route {
	const admin = model.ScopeAdminCluster
	return requires(h.keys, "master keys are not available on this node yet: try again later", []route{
		{method: http.MethodGet, path: masterKeysPath, scope: admin, noQuery: true, handle: h.showMasterKeys},
		{method: http.MethodPost, path: rotatePath, scope: admin, noBody: true, handle: h.rotateMasterKey},
	})
}

func (h *masterKeyHandler) showMasterKeys(r *request) error {
	st, err := h.keys.MasterKeys(r.ctx())
	if err != nil {
		return err
	}
	st.Nodes, st.Unreachable, st.Accounts, st.Damaged = listOf(st.Nodes), listOf(st.Unreachable), listOf(st.Accounts), listOf(st.Damaged)
	for i := range st.Nodes {
		st.Nodes[i].Keys = listOf(st.Nodes[i].Keys)
	}
	return r.json(http.StatusOK, st)
}

// rotateMasterKey answers when the new key is in use. The accounts that are there
// follow, which GET shows.
func (h *masterKeyHandler) rotateMasterKey(r *request) error {
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.keys.RotateMasterKey(ctx, r.caller.actor); err != nil {
		return err
	}
	return r.empty()
}
