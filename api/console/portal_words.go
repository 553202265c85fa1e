package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"example.com/belfry/fsm/model"
)

// serviceWords put a refusal into the terms of a customer, for whom there is one service.
var serviceWords = strings.NewReplacer(
	" on this node", "", " to this node", "", ", use another node,", ",", ", or use another node", "",
	"this node ", "the service ", "the node ", "the service ", "the cluster ", "the service ",
)

// forCustomer rewords an error of the API, before any screen can show it. Why the service
// fails is the operator's business; why it refuses is the customer's too.
//
// INV console-portal-words: nothing in the portal speaks of nodes, quorums or leaders.
func forCustomer(resp *http.Response) error {
	body, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // in memory
	if err != nil {
		return fmt.Errorf("read an error of the API: %w", err)
	}
	body = []byte(serviceWords.Replace(string(body)))
	if resp.StatusCode >= http.StatusInternalServerError {
		code, detail := model.Code(resp.Header.Get(headerCode)), "the service is temporarily unavailable"
		if code == model.CodeUnknownOutcome {
			detail = "the service did not respond in time"
		}
		if body, err = json.Marshal(map[string]any{"code": code, "detail": detail}); err != nil {
			return fmt.Errorf("reword an error of the API: %w", err)
		}
		resp.Header.Set("Content-Type", "application/problem+json")
	}
	resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return nil
}

// customerAdvice replaces the advice of problems in the portal.
var customerAdvice = map[model.Code]string{
	model.CodeForbidden:   "If you need more access, contact support.",
	model.CodeNotFound:    "It may have been deleted.",
	model.CodeQuota:       "Delete what you no longer need, or ask support to raise the quota.",
	model.CodeUnavailable: "Nothing was changed. Try again in a moment.",
}

// internalText is all that the visitor is told of an error that was logged.
func (v *visit) internalText() string {
	if v.inPortal() {
		return "Something went wrong on our side. If it happens again, contact support."
	}
	return "Something went wrong on this node. Check the node's log for details."
}

// unreached names what a page lacks because some nodes did not answer.
func (v *visit) unreached(what string, nodes int) string {
	if v.inPortal() {
		return "part of the " + what
	}
	return fmt.Sprintf("%s from %s", what, plural(nodes, "unreachable node", "unreachable nodes"))
}
