package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/fsm/model"
)

// validator has belfry check the changes of a dry run one by one, as in a real import. Each
// is sent as a configuration to compare, with the planned objects that it refers to.
type validator struct {
	to       *server
	planned  map[*kind]map[string]map[string]any // by id
	channels map[string]any                      // planned channel changes, by name
	quotas   client.Quotas
	// unavailable says why the target cannot check changes; no request is sent then.
	unavailable string
}

func (r *validator) begin(ctx context.Context) (err error) {
	r.planned = map[*kind]map[string]map[string]any{certificates: {}, security: {}, profiles: {}}
	r.quotas, err = r.to.c.Quotas(ctx, r.to.me.AccountID, client.Read{})
	return err
}

// check returns why an object would be rejected, or "".
func (r *validator) check(ctx context.Context, k *kind, it Object, object map[string]any) (reason string, err error) {
	if r.unavailable != "" {
		return "", nil
	}
	quota, limited := r.quotas[model.Quota(k.list)]
	if it.State == StateCreated && limited && quota.Used >= quota.Limit {
		return fmt.Sprintf("the account would exceed its %s quota of %d: ask an operator to raise it", k.list, quota.Limit), nil
	}
	if it.Channel != "" {
		object["channel"] = it.Channel
	}
	body := map[string]any{}
	if c := r.channels[it.Channel]; c != nil {
		body["channels"] = []any{c}
	}
	r.include(body, k, object)
	err = r.to.write(ctx, http.MethodPut, configurationPath+"?dryRun=true", body)
	e, ok := errors.AsType[*model.Error](err)
	switch {
	case err == nil:
	case ok && slices.ContainsFunc(e.Fields, func(f model.FieldError) bool { return strings.HasPrefix(f.Field, "/") }), model.CodeOf(err) == model.CodeTooLarge:
		return strings.ReplaceAll(errorText(err), "/"+k.list+"/0/", ""), nil
	case isUnknownPath(err), model.CodeOf(err) == model.CodeConflict:
		r.unavailable = "belfry cannot compare configurations: " + errorText(err)
	default:
		return "", err
	}
	if it.State == StateCreated && limited {
		quota.Used++
		r.quotas[model.Quota(k.list)] = quota
	}
	if r.planned[k] != nil {
		r.planned[k][it.ID] = object
	}
	return "", nil
}

// include adds an object to a configuration, with the planned ones that it refers to.
func (r *validator) include(body map[string]any, k *kind, object map[string]any) {
	body[k.list] = []any{object}
	for other, field := range references[k] {
		if id, _ := configfile.FieldAt(object, field).(string); r.planned[other][id] != nil {
			r.include(body, other, r.planned[other][id])
		}
	}
}
