package sample

import "strings"

// Parts that the events of calls share.
const (
	started     = `"startTime":"2026-01-05T09:59:00.000Z"`
	lasted      = started + `,"endTime":"2026-01-05T10:00:00.000Z"`
	configured  = `"callsConfigurationId":"{test-id}"`
	endpoint    = `"endpoint":{"type":"PHONE","phoneNumber":"4915550100000"}`
	incoming    = endpoint + `,"from":"4915550100000","to":"4915550199000","direction":"INBOUND"`
	outgoing    = endpoint + `,"from":"4915550199000","to":"4915550100000","direction":"OUTBOUND"`
	media       = `"audio":{"muted":false,"userMuted":false,"deaf":false},"video":{"camera":false,"screenShare":false,"blind":false}`
	reason      = `"reason":"{test text}"`
	customData  = `"customData":{}`
	hungUp      = `"errorCode":{"id":10000,"name":"NORMAL_HANGUP","description":"Hung up by one of the parties"}`
	unanswered  = `"errorCode":{"id":10003,"name":"NO_ANSWER","description":"Nobody picked up"}`
	fileID      = `"fileId":"{test-id}-file"`
	stream      = `"configId":"{test-id}","streamId":"{test-id}-stream"`
	transfer    = `"transferId":"{id}","sourceCallsConfigurationId":"{test-id}","sourceApplicationId":"{test-id}"`
	transferred = transfer + `,"destinationCallsConfigurationId":"{test-id}-other","destinationApplicationId":"{test-id}-other"`
	failedCall  = `"callLog":{"callId":"{id}",` + outgoing + `,"state":"NO_ANSWER",` + lasted + `,"ringDuration":60,"duration":0,` +
		`"callsConfigurationIds":["{test-id}"],"platform":{},"conferenceIds":[],"hasCameraVideo":false,"hasScreenshareVideo":false,` +
		unanswered + `,` + customData + `,"hangupSource":"PLATFORM"}`

	recordedFiles = `[{"id":"{test-id}-file","name":"{test_name}.wav","fileFormat":"WAV","size":960044,"duration":60,"location":"HOSTED",` +
		`"creationTime":"2026-01-05T10:00:00.000Z",` + lasted + `}]`
	recording  = `{"callId":"{id}",` + endpoint + `,"direction":"INBOUND","files":` + recordedFiles + `,"status":"SUCCESSFUL",` + configured + `,` + lasted + `}`
	recordings = configured + `,"composedFiles":` + recordedFiles + `,"callRecordings":[` + recording + `],` + lasted
	conference = `"conference":{"id":"{test-id}-conference","name":"{test_name}","participants":[],` + configured + `,"platform":{}}`

	// These name what a call belongs to.
	inBulk       = `"bulkId":"{test-id}",`
	inConference = `"conferenceId":"{test-id}-conference",`
	inDialog     = `"dialogId":"{test-id}-dialog",`
)

// callFamilies are the payload families of the channel VOICE_VIDEO.
var callFamilies = []family{
	{
		"VOICE_VIDEO", "DELIVERY",
		`{` + report + `,"from":"4915550199000","voiceCall":{"feature":"Text-to-Speech","startTime":"2026-01-05T10:00:00.000+0000",` +
			`"answerTime":"2026-01-05T10:00:01.000+0000","endTime":"2026-01-05T10:00:02.500+0000","duration":2,"chargedDuration":0,"fileDuration":1.5,` +
			`"dtmfCodes":null,"answeredBy":"HUMAN","direction":"OUTBOUND"},"price":{"pricePerSecond":0.0,"currency":"EUR"}}`,
	},
	callEvent("APPLICATION_TRANSFER_REQUESTED", "", transfer, `"call":`+call("{id}", incoming, "ESTABLISHED")),
	callEvent("APPLICATION_TRANSFER_FINISHED", "", transferred, `"call":`+call("{id}", incoming, "ESTABLISHED")),
	callEvent("APPLICATION_TRANSFER_FAILED", "", transferred),
	callEvent("BULK_CALL_STATUS", inBulk, failedCall),

	callEvent("CALL_RECEIVED", "", `"call":`+call("{id}", incoming, "CALLING")),
	callEvent("CALL_STARTED", "", `"call":`+call("{id}", outgoing, "CALLING")),
	callEvent("CALL_RINGING", "", `"call":`+call("{id}", outgoing, "RINGING")),
	callEvent("CALL_PRE_ESTABLISHED", "", `"call":`+call("{id}", outgoing, "PRE_ESTABLISHED")),
	callEvent("CALL_ESTABLISHED CALL_DISCONNECTED CALL_RECONNECTED", "", `"call":`+call("{id}", outgoing, "ESTABLISHED")),
	callEvent("CALL_FAILED", "", failedCall),
	callEvent("CALL_MEDIA_CHANGED", "", media),
	callEvent("CALL_RECORDING_STARTED", "", `"recordingType":"AUDIO"`, fileID, customData),
	callEvent("CALL_RECORDING_STOPPED", "", lasted, fileID),
	callEvent("CALL_RECORDING_READY", "", `"recording":`+recording),
	callEvent("CALL_RECORDING_FAILED", "", reason, fileID),

	callEvent("CONFERENCE_CREATED", inConference, conference),
	callEvent("CONFERENCE_FINISHED", inConference, conference, hungUp),
	callEvent("CONFERENCE_RECORDING_STARTED", inConference, `"recordingType":"AUDIO","composition":true`, customData),
	callEvent("CONFERENCE_RECORDING_STOPPED", inConference, lasted),
	callEvent("CONFERENCE_RECORDING_READY CONFERENCE_COMPOSITION_FINISHED", inConference, `"recording":{`+inConference+`"conferenceName":"{test_name}",`+recordings+`}`),
	callEvent("CONFERENCE_RECORDING_FAILED CONFERENCE_COMPOSITION_FAILED PARTICIPANT_RECORDING_FAILED", inConference, reason),
	callEvent("PARTICIPANT_JOINING", inConference, participant("JOINING")),
	callEvent("PARTICIPANT_JOINED PARTICIPANT_ROLE_CHANGED", inConference, participant("JOINED")),
	callEvent("PARTICIPANT_ROLE_CHANGE_FAILED", inConference, participant("JOINED"), reason),
	callEvent("PARTICIPANT_JOIN_FAILED PARTICIPANT_REMOVED", inConference, participant("LEFT"), reason),
	callEvent("PARTICIPANT_MEDIA_CHANGED", inConference, media),
	callEvent("CONFERENCE_* PARTICIPANT_*", inConference),

	callEvent("DIALOG_CREATED", inDialog, dialog("CREATED", "CALLING")),
	callEvent("DIALOG_ESTABLISHED", inDialog, dialog("ESTABLISHED", "ESTABLISHED")),
	callEvent("DIALOG_FINISHED", inDialog, dialog("FINISHED", "FINISHED"), hungUp, `"hangupSource":"PARENT_ENDPOINT"`),
	callEvent("DIALOG_FAILED", inDialog, dialog("FAILED", "NO_ANSWER"), unanswered, `"hangupSource":"PLATFORM"`),
	callEvent("DIALOG_RECORDING_STARTED", inDialog, `"recordingType":"AUDIO","composition":true`, customData),
	callEvent("DIALOG_RECORDING_STOPPED", inDialog, lasted),
	callEvent("DIALOG_RECORDING_READY DIALOG_COMPOSITION_FINISHED", inDialog, `"recording":{`+inDialog+recordings+`}`),
	callEvent("DIALOG_RECORDING_FAILED DIALOG_COMPOSITION_FAILED", inDialog, reason),
	callEvent("DIALOG_TRANSFER_REQUESTED", inDialog, `"transferorCall":`+call("{id}", incoming, "ESTABLISHED"), `"referTo":"4915550100001"`),
	callEvent("DIALOG_*", inDialog),

	callEvent("ERROR", "", `"actionType":"PLAY","errorCode":"GENERAL_ERROR","errorDetails":"{test text}"`),
	callEvent("MACHINE_DETECTION_FINISHED", "", `"detectionResult":"HUMAN","confidenceRating":{"HUMAN":0.9,"MACHINE":0.1}`, customData),
	callEvent("MACHINE_MESSAGE_DETECTION_FINISHED", "", `"detectionResult":"BEEP"`, customData),
	callEvent("MACHINE_DETECTION_FAILED MACHINE_MESSAGE_DETECTION_FAILED", "", reason, customData),
	callEvent("MEDIA_STREAM_STARTED", "", stream),
	callEvent("MEDIA_STREAM_FINISHED MEDIA_STREAM_FAILED", "", stream, reason),
	callEvent("PLAY_FINISHED SAY_FINISHED", "", `"duration":3200,"playedCompletely":true`, customData),
	callEvent("SPEECH_CAPTURED", "", `"fullText":"{test text}","matchedKeyPhrase":"test","confidence":0.9,"terminationReason":"KEY_PHRASE"`),
	callEvent("TRANSCRIPTION", "", `"results":[{"type":"COMPLETE",`+lasted+`,"text":"{test text}","confidence":0.9}]`),
	callEvent("NUMBER_MASKING", `"action":"dial","from":"4915550100000","to":"4915550199000","transferTo":"4915550100001","status":"answered",`+
		`"nmCorrelationId":"{id}","correlationId":"{id}","ringingTime":"2026-01-05 09:59:00","answeredTime":"2026-01-05 09:59:08",`+
		`"duration":52,"inboundDuration":60,"calculatedDuration":52,"pricePerSecond":0.0,"currency":"EUR",`),
	callEvent("", ""),
}

// callEvent is the family of some events of calls. top has further members of the event itself, each
// followed by a comma.
func callEvent(events, top string, properties ...string) family {
	return family{
		"VOICE_VIDEO", events,
		`{"callId":"{id}",` + top + `"timestamp":"2026-01-05T10:00:00.000Z",` + configured + `,"platform":{},"type":"{event}",` +
			`"properties":{` + strings.Join(append(properties, `"messageId":"{id}"`), ",") + `}}`,
	}
}

func call(id, parties, state string) string {
	return `{"id":"` + id + `",` + parties + `,"state":"` + state + `","media":{` + media + `},` + started + `,` + configured + `,"platform":{},` + customData + `}`
}

func participant(state string) string {
	return `"participant":{"callId":"{id}",` + endpoint + `,"state":"` + state + `","joinTime":"2026-01-05T09:59:00.000Z","media":{` + media + `},"role":{"type":"DEFAULT"}}`
}

func dialog(state, callState string) string {
	return `"dialog":{"id":"{test-id}-dialog",` + configured + `,"state":"` + state + `",` + started +
		`,"parentCall":` + call("{id}", incoming, callState) + `,"childCall":` + call("{id}-child", outgoing, callState) + `}`
}
