// oidc-provider with one client and three people. Arguments: its module, the port, the files of the
// certificate and its key, and the client's redirect URI and secret.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { pathToFileURL } from 'node:url';

const [module, port, cert, key, redirect, secret] = process.argv.slice(2);
const { Provider } = await import(pathToFileURL(module));

const people = {
  ana: { email: 'ana@example.com', email_verified: true, groups: ['everybody', 'operations'] },
  bo: { email: 'bo@example.com', email_verified: true },
  eve: { email: 'bo@example.com', email_verified: false },
};

const provider = new Provider(`https://localhost:${port}`, {
  clients: [{ client_id: 'belfry', client_secret: secret, redirect_uris: [redirect] }],
  claims: { email: ['email', 'email_verified'], profile: ['preferred_username'], groups: ['groups'] },
  pkce: { required: () => true },
  // Its own pages load a font from another host.
  features: { devInteractions: { enabled: false } },
  renderError: (ctx, out) => { ctx.body = out; },
  findAccount: (_, id) => ({ accountId: id, claims: () => ({ sub: id, preferred_username: id, ...people[id] }) }),
});

const interact = async (req, res) => {
  const { params } = await provider.interactionDetails(req, res);
  const accountId = new URL(req.url, provider.issuer).searchParams.get('username');
  if (!accountId) {
    res.setHeader('Content-Type', 'text/html');
    res.end('<!doctype html><title>Provider</title><form><input id="username" name="username"><button id="loginbut">Sign in</button></form>');
    return;
  }
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(req, res, { login: { accountId }, consent: { grantId: await grant.save() } });
};

const serve = provider.callback();
createServer({ cert: readFileSync(cert), key: readFileSync(key) }, (req, res) => {
  (req.url.startsWith('/interaction/') ? interact : serve)(req, res);
}).listen(Number(port), '127.0.0.1');
