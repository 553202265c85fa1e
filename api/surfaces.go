package api

import "slices"

// surfaceRoutes joins the tables of every surface but the config API.
func (s *Server) surfaceRoutes() []route {
	return slices.Concat(
		s.sessionRoutes(),
		s.passwordRoutes(),
		s.oauthRoutes(),
		s.accountRoutes(),
		s.quotaRoutes(),
		s.configurationRoutes(),
		s.keyRoutes(),
		s.userRoutes(),
		s.portalRoutes(),
		s.auditRoutes(),
		s.clusterRoutes(),
		s.eventGroupRoutes(),
		s.fleetRoutes(),
		s.masterKeyRoutes(),
		s.joinTokenRoutes(),
		s.backupRoutes(),
		s.eventRoutes(),
		s.eventSearchRoutes(),
		s.searchRoutes(),
		s.deadLetterRoutes(),
		s.replayRoutes(),
		s.resendRoutes(),
		s.missedRoutes(),
		s.tailRoutes(),
		s.pullRoutes(),
		s.watchRoutes(),
		s.eventHealthRoutes(),
		s.destinationRoutes(),
		s.signingRoutes(),
		s.healthRoutes(),
		s.metricsRoutes(),
		s.docsRoutes(),
	)
}
