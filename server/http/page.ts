/** The page at /docs: a form for each route of /openapi.json. It loads nothing from elsewhere, and shows answers as text only. */
import { createHash } from 'node:crypto'

const STYLE = `
body { font: 16px/1.5 system-ui, sans-serif; max-width: 52rem; margin: 2rem auto; padding: 0 1rem; color-scheme: light dark }
details { border-top: 1px solid #8886; padding: .5rem 0 }
summary, textarea, input, pre { font-family: ui-monospace, monospace }
summary { cursor: pointer }
label { display: block; margin: .5rem 0 }
input, textarea { display: block; width: 100%; box-sizing: border-box; padding: .3rem }
pre { white-space: pre-wrap; overflow-wrap: anywhere }`

const SCRIPT = `
const add = (parent, tag, properties) => parent.appendChild(Object.assign(document.createElement(tag), properties))
const field = (form, title, tag, properties) => add(add(form, 'label', { textContent: title }), tag, properties)

function show(method, path, { summary, parameters, requestBody }) {
  const box = add(document.querySelector('main'), 'details')
  add(box, 'summary', { textContent: method + ' ' + path })
  add(box, 'p', { textContent: summary })
  const form = add(box, 'form')
  const inputs = parameters.map(({ name, required, description = '' }) => field(form, name, 'input', { required, placeholder: description }))
  const filters = summary.includes('filter') && field(form, 'filters', 'input', { placeholder: 'id=eq.1&price=lt.60' })
  const body = requestBody && field(form, 'body', 'textarea', { rows: 8, value: JSON.stringify(requestBody.content['application/json'].example, null, 2) })
  add(form, 'button', { textContent: 'Send' })
  const answer = add(box, 'pre', { role: 'status' })
  form.onsubmit = async (event) => {
    event.preventDefault()
    let url = path
    const query = new URLSearchParams(filters ? filters.value : '')
    parameters.forEach((parameter, i) => {
      if (parameter.in === 'path') url = url.replace('{' + parameter.name + '}', encodeURIComponent(inputs[i].value))
      else if (inputs[i].value !== '') query.set(parameter.name, inputs[i].value)
    })
    const token = document.querySelector('#token').value.trim()
    const headers = {}
    if (body) headers['content-type'] = 'application/json'
    if (token) headers.authorization = 'Bearer ' + token
    answer.textContent = await fetch(url + '?' + query, { method, headers, body: body?.value })
      .then(async (response) => response.status + ' ' + response.statusText + '\\n' + (await response.text()))
      .catch(String)
  }
}

fetch('/openapi.json').then((response) => response.json()).then(({ paths }) => {
  for (const [path, operations] of Object.entries(paths))
    for (const [method, operation] of Object.entries(operations)) show(method.toUpperCase(), path, operation)
})`

export const PAGE = `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>Alopex over HTTP</title>
<style>${STYLE}</style>
<h1>Alopex over HTTP</h1>
<p>What you send here is carried out. For programs: <a href="/openapi.json">openapi.json</a>.</p>
<label>token, where one is needed <input id="token" type="password" autocomplete="off" placeholder="alopex-cli token create"></label>
<main></main>
<script>${SCRIPT}</script></html>
`

const hashOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`
export const PAGE_POLICY = `default-src 'none'; connect-src 'self'; script-src ${hashOf(SCRIPT)}; style-src ${hashOf(STYLE)}; frame-ancestors 'none'`
