package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// rehearsal has belfry judge the changes of a dry run one by one, as it does those of an
// import: each as a configuration that is only compared, with what it needs of the earlier ones.
type rehearsal struct {
	to      *contractReader
	planned map[*importKind]map[string]map[string]any // by id
	quotas  client.Quotas
	// unable says why the server cannot judge; nothing is asked then.
	unable string
}

func (r *rehearsal) begin(ctx context.Context) error {
	r.planned = map[*importKind]map[string]map[string]any{importCertificates: {}, importSecurity: {}, importProfiles: {}}
	me, err := r.to.c.Session(ctx)
	if err == nil {
		r.quotas, err = r.to.c.Quotas(ctx, me.AccountID, client.Read{})
	}
	if isUnknownPath(err) {
		return nil // a version without quotas to ask for
	}
	return err
}

// judge says why a whole object would be refused; empty: it would not.
func (r *rehearsal) judge(ctx context.Context, k *importKind, it imported, object map[string]any) (refusal string, err error) {
	if r.unable != "" {
		return "", nil
	}
	quota, limited := r.quotas[model.Quota(k.list)]
	if it.State == stateCreated && limited && quota.Used >= quota.Limit {
		return fmt.Sprintf("the account would have more than its %d %s: have an administrator raise the quota", quota.Limit, k.plural), nil
	}
	if it.Channel != "" {
		object["channel"] = it.Channel
	}
	body := map[string]any{}
	r.include(body, k, object)
	err = r.to.write(ctx, http.MethodPut, "/accounts/1/configuration?dryRun=true", body)
	e, answered := errors.AsType[*model.Error](err)
	switch {
	case err == nil:
	case answered && slices.ContainsFunc(e.Fields, func(f model.FieldError) bool { return strings.HasPrefix(f.Field, "/") }), model.CodeOf(err) == model.CodeTooLarge:
		return strings.ReplaceAll(refusalText(err), "/"+k.list+"/0/", ""), nil
	case isUnknownPath(err), model.CodeOf(err) == model.CodeConflict:
		r.unable = "belfry cannot compare configurations: " + refusalText(err)
	default:
		return "", err
	}
	if it.State == stateCreated && limited {
		quota.Used++
		r.quotas[model.Quota(k.list)] = quota
	}
	if r.planned[k] != nil {
		r.planned[k][it.ID] = object
	}
	return "", nil
}

// include adds an object to a configuration, with the planned ones that it refers to.
func (r *rehearsal) include(body map[string]any, k *importKind, object map[string]any) {
	body[k.list] = []any{object}
	for other, member := range importReferences[k] {
		if id, _ := lookAt(object, member).(string); r.planned[other][id] != nil {
			r.include(body, other, r.planned[other][id])
		}
	}
}

// isUnknownPath reports whether a server may not have the list or the operation that was asked for.
func isUnknownPath(err error) bool {
	code := model.CodeOf(err)
	return err != nil && (code == model.CodeInvalid || code == model.CodeNotFound)
}
