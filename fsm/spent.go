package fsm

import (
	"maps"
	"slices"

	"example.com/belfry/fsm/model"
)

// maxSpentTokens is how many refresh tokens a setting remembers that were given to it and
// have been replaced since.
const maxSpentTokens = 4

// spend notes that a token endpoint replaces the refresh token of a setting. Only one that
// somebody has given is remembered: it is what files have.
func (t *txn) spend(s *model.Security) {
	if t.level() < model.LevelThree || s.RefreshIssued {
		return
	}
	s.SpentTokens = append(s.SpentTokens, s.Secrets[model.FieldRefreshToken])
	s.SpentTokens, s.RefreshIssued = s.SpentTokens[max(0, len(s.SpentTokens)-maxSpentTokens):], true
}

// given notes what a patch has done to the refresh token of a setting.
func given(s *model.Security, p model.SecurityPatch) {
	if _, ok := p.Sealed[model.FieldRefreshToken]; ok {
		s.RefreshIssued = false
	}
	if len(s.Secrets[model.FieldRefreshToken]) == 0 {
		s.SpentTokens, s.RefreshIssued = nil, false
	}
}

// unspent is the secrets of a change without a refresh token that the setting has used up.
//
// INV fsm-spent-token-stays-out: a refresh token that somebody gave, and that the token endpoint
// has replaced, does not take the place of its successor when it is given again.
func (w *Writer) unspent(old model.Security, secrets map[model.SecretField]model.Opt[model.Secret]) (map[model.SecretField]model.Opt[model.Secret], error) {
	secrets = maps.Clone(secrets)
	token := secrets[model.FieldRefreshToken]
	if !token.Set || token.Null {
		return secrets, nil
	}
	for _, sealed := range slices.Backward(old.SpentTokens) {
		spent, err := w.o.Sealer.Open(old.Account, model.EntitySecurity, old.ID, model.FieldRefreshToken, sealed)
		if err != nil {
			return nil, sealError(err)
		}
		if spent != token.Value {
			continue
		}
		same, err := w.stored(old, secrets)
		if !slices.Contains(same, model.FieldRefreshToken) { // else the endpoint has issued it again
			delete(secrets, model.FieldRefreshToken)
		}
		return secrets, err
	}
	return secrets, nil
}
