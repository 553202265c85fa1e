package cluster

import (
	"slices"

	"github.com/hashicorp/raft"
)

// These functions read raft configurations. They change none: the lists are raft's own.

func serverIn(servers []raft.Server, id raft.ServerID) (raft.Server, bool) {
	if i := slices.IndexFunc(servers, func(s raft.Server) bool { return s.ID == id }); i >= 0 {
		return servers[i], true
	}
	return raft.Server{}, false
}

func hasServer(servers []raft.Server, id raft.ServerID) bool {
	_, ok := serverIn(servers, id)
	return ok
}

func votes(servers []raft.Server, id raft.ServerID) bool {
	s, ok := serverIn(servers, id)
	return ok && s.Suffrage == raft.Voter
}

func votersIn(servers []raft.Server) []raft.Server {
	return slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

func without(servers []raft.Server, id raft.ServerID) []raft.Server {
	return slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return s.ID == id })
}
