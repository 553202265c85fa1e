// The webhooks of eight platforms' customers, each with the platform's own library.
// /NAME/… verifies a request twice: with the secret in SECRET_NAME, and with another one,
// which must fail. It prints what the library has read.
import { createHmac } from 'node:crypto'
import { createServer } from 'node:http'
import { verifyWebhook } from '@clerk/backend/webhooks'
import { Webhooks, createWebMiddleware } from '@octokit/webhooks'
import { validateEvent } from '@polar-sh/sdk/webhooks'
import '@shopify/shopify-api/adapters/web-api'
import { ApiVersion, shopifyApi } from '@shopify/shopify-api'
import { Resend } from 'resend'
import Stripe from 'stripe'
import twilio from 'twilio'

const request = ({ url, headers, body }) => new Request(url, { method: 'POST', headers, body })

const platforms = {
  stripe: (r, secret) => Stripe.webhooks.constructEvent(r.body, r.headers['stripe-signature'], secret).type,
  async github(r, secret) {
    const webhooks = new Webhooks({ secret, log: { debug() {}, info() {}, warn() {}, error() {} } })
    let read
    webhooks.on('issues.opened', ({ name, payload }) => { read = `${name} ${payload.action}` })
    await createWebMiddleware(webhooks, { path: new URL(r.url).pathname, log: { debug() {}, info() {}, warn() {}, error() {} } })(request(r))
    return read
  },
  async shopify(r, apiSecretKey) {
    const shopify = shopifyApi({ apiKey: 'k', apiSecretKey, hostName: 'localhost', apiVersion: ApiVersion.January26, isEmbeddedApp: false, logger: { level: 0 } })
    const v = await shopify.webhooks.validate({ rawBody: r.body, rawRequest: request(r) })
    return v.valid && `${v.topic} ${v.domain} ${v.apiVersion}`
  },
  twilio(r, secret) {
    const form = Object.fromEntries(new URLSearchParams(r.body))
    return twilio.validateRequest(secret, r.headers['x-twilio-signature'], r.url, form) && `${form.MessageStatus} ${form.To} ${form.Body}`
  },
  clerk: async (r, signingSecret) => (await verifyWebhook(request(r), { signingSecret })).type,
  resend: (r, webhookSecret) => new Resend('re_unused').webhooks.verify({
    payload: r.body, webhookSecret, headers: { id: r.headers['svix-id'], timestamp: r.headers['svix-timestamp'], signature: r.headers['svix-signature'] },
  }).type,
  lago: (r, secret) => createHmac('sha256', secret).update(r.body).digest('base64') === r.headers['x-lago-signature'] &&
    `${JSON.parse(r.body).webhook_type} ${r.headers['x-lago-signature-algorithm']} ${r.headers['x-lago-unique-key']}`,
  polar: (r, secret) => validateEvent(r.body, r.headers, secret).type,
}

async function verify(name, r, secret) {
  try {
    return await platforms[name](r, secret) || 'rejected'
  } catch (e) {
    return `rejected (${e.message.split('\n')[0]})`
  }
}

const server = createServer(async (req, res) => {
  const name = req.url.split('/')[1]
  const r = { url: `http://${req.headers.host}${req.url}`, headers: req.headers, body: Buffer.concat(await req.toArray()).toString() }
  const read = await verify(name, r, process.env['SECRET_' + name])
  const forged = await verify(name, r, 'whsec_' + Buffer.from('the secret of somebody else').toString('base64'))
  const named = /belfry/i.test(JSON.stringify(r))
  console.log(`${name}: ${read}; another secret: ${forged.split(' ')[0]}; names belfry: ${named}`)
  res.end()
})
server.listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port} is listening`))
