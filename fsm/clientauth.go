package fsm

import "example.com/belfry/fsm/model"

// allowsClientAuth refuses a way of client authentication that not all nodes know at a
// feature level: CodeConflict. prefix is where the setting is in the request.
func allowsClientAuth(level uint64, method, prefix string) error {
	if level >= model.LevelThree || method != model.ClientSecretBasicUnencoded && method != model.TLSClientAuth {
		return nil
	}
	return errUpgradeFirst(at(prefix, "credentials.clientAuthMethod"))
}
