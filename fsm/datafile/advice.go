package datafile

// All advice to give up a data directory, or to begin without one, is worded here. Each text
// ends a message. A node that stops replaces AdviceRejoin and AdviceDamaged with the commands
// for its own settings.
//
// INV datafile-advice-keeps-data: nobody is told to delete a data directory. It may hold the
// only master key, and the only copy of the accounts.
const (
	// AdviceJoin is for a node without data whose cluster is running.
	AdviceJoin = `start the node with --join-token and a token from "belfry cluster token" or, ` +
		"if the cluster does not use --auto-tls, with --join and the peer address of a running node"
	// AdviceRejoin is for a node whose cluster is known to continue without its data.
	AdviceRejoin = "move the data directory aside and " + AdviceJoin
	// AdviceDamaged is for a node with unusable files, which may be the only node.
	AdviceDamaged = "move the data directory aside and keep it, as it may hold the only master key; " +
		`then replace the node or, if it is the only one, use "belfry backup restore" (see docs/operations/recovery.md)`
	// AdviceRecover is for a cluster that has lost its majority for good. The node that
	// gives it may have the oldest data.
	AdviceRecover = `stop all remaining nodes, run "belfry cluster recover --node-id ID --data-dir DIR --peer-addr ADDRESS" with the settings of the one ` +
		"that has the latest entries (the command shows them before it changes anything), and start only that one; the rest join it as new nodes"
	// AdviceNoCluster is for a node without data that has no cluster to join.
	AdviceNoCluster = `If all nodes have lost their data, use "belfry backup restore" with the old master key file. ` +
		"Use --bootstrap only for the first node of a new or restored cluster"
)
