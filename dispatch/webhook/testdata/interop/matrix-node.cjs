// A text/template: the ways in which Node.js verifies client certificates.
const fs = require("node:fs"), http = require("node:http"), https = require("node:https");

const pem = fs.readFileSync("{{.Dir}}/server.pem");
const options = { key: pem, cert: pem, ca: fs.readFileSync("{{.Dir}}/trusted.pem"), requestCert: true };

function pass(req, res) {
  req.pipe(http.request("http://{{.App}}" + req.url, { method: req.method, headers: req.headers }, (answer) => {
    answer.pipe(res.writeHead(answer.statusCode, answer.headers));
  }));
}

function listen(address, rejectUnauthorized, handle) {
  const [host, port] = address.split(":");
  https.createServer({ ...options, rejectUnauthorized }, handle).listen(Number(port), host);
}

listen("{{index .At "rejectUnauthorized"}}", true, pass);
listen("{{index .At "check in handler"}}", false, (req, res) => req.socket.authorized ? pass(req, res) : res.writeHead(401).end("Unauthorized"));
