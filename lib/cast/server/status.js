// The script of status.html. It writes all data as text, because the Content-Security-Policy forbids innerHTML.
'use strict'

const POLL_MS = 1000
const TIMEOUT_MS = 10000
const TIMELINE_MS = 10000 // how often those of the list are renewed
const QUERY_CHARS = 2000
const CHART_MS = 120000
const PAGE_STREAMS = 20
const TAIL_ROWS = 100
const SILENT_MS = 60000 // figures beyond these limits are highlighted
const UNARCHIVED_MS = 600000
const LAG_ROWS = 1000
const CLOCK_MS = 300000
const NOTICE_LINES = 5
const NONE = '–'
const LEVELS = { // [label, class], worst first
  critical: ['Critical', 'bad'], unknown: ['Unknown', 'muted'], warning: ['Warning', 'warn'], ok: ['OK', 'good'],
}
const EVENT_TYPES = { // a short event is widened to min_px
  outage: { label: 'Outage', plural: 'outages', min_px: 3 },
  gap: { label: 'Gap', plural: 'gaps', min_px: 2 },
  loss: { label: 'Loss', plural: 'losses', min_px: 6 },
}
const DRAWING_ORDER = ['gap', 'outage', 'loss'] // a gap surrounds the outage that caused it
const EVENT_KINDS = {
  start: 'No capture was connected', disconnect: 'The connection was lost', open: 'No capture is listening',
  merged: 'Several outages or gaps', gap: 'Messages were missed', reset: 'The cursor was reset',
}

// Includes the prefix of a reverse proxy.
const base = location.origin + location.pathname.replace(/\/?$/, '/')

let server = null       // the last overview
let streams = new Map() // by name: the overview's entry, with `rate`, `history` and `cached`: { timeline, ms }
let shown = []          // those on this page of the list
let selected = null     // { name, after: the tail's last position, paused }
let pageIndex = 0
let token = tabStorage()[base] ?? ''
let polling = new AbortController()

// Formatting

const exact = new Intl.NumberFormat('en').format
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 }).format
const formatRate = rate => rate === undefined ? NONE : compact(Math.round(rate * 10) / 10)
const formatName = name => name || '(unnamed)'
const formatRows = count => `${exact(count)} ${Number(count) === 1 ? 'row' : 'rows'}`
const formatTime = ms => `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`
const localBytes = stream => stream.journal_bytes + stream.segment_bytes // NaN without a log

function formatBytes(bytes) {
  if (!Number.isFinite(bytes)) return NONE
  let unit = 0
  for (; bytes >= 1000; unit++) bytes /= 1024
  return `${bytes.toFixed(unit && bytes < 10 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'][unit]}`
}

const unitOf = ms => [['d', 86400000], ['h', 3600000], ['min', 60000]].find(([, size]) => ms >= 2 * size) ?? ['s', 1000]

function formatDuration(ms) {
  const [unit, size] = unitOf(ms)
  return ms < 1000 ? '<1 s' : `${Math.floor(ms / size)} ${unit}`
}

// An outage, gap or loss is recorded too long rather than too short, so its length is also rounded up.
function formatBound(ms) {
  const [unit, size] = unitOf(ms)
  const steps = unit === 's' ? 1 : 10
  return ms < 1000 ? '<1 s' : `up to ${Math.ceil(steps * ms / size) / steps} ${unit}`
}

function shellQuote(word) {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

// The server first looks for a name as it is sent, so the commands do not percent-encode it.
function subscribeCommand(stream) {
  const words = ['sc-sub', shellQuote(base.replace(/^http/, 'ws') + stream.name)]
  if (stream.durable) words.push('--last 10')
  if (server.tokens) words.push('--token-file TOKEN_FILE')
  return words.join(' ')
}

// The token goes through a pipe, where ps cannot show it. With -g, curl leaves brackets alone.
function retireCommand({ name }) {
  const request = `${/[[\]{}]/.test(name) ? '-g ' : ''}-X DELETE ${shellQuote(`${base}${name}/consumers/NAME`)}`
  return server.tokens ? `sed 's/^/Authorization: Bearer /' TOKEN_FILE | curl -H @- ${request}` : `curl ${request}`
}

const isSilent = ({ retired, age_ms, started_us }) =>
  !retired && (age_ms ?? server.time_ms - started_us / 1000) > SILENT_MS
const isLagging = stream => stream.lag_rows > LAG_ROWS || stream.consumers.some(consumer => consumer.behind)
const isStale = stream => stream.unarchived_ms > UNARCHIVED_MS
const largestLag = stream => Math.max(stream.lag_rows, ...stream.consumers.map(consumer => consumer.lag_rows))
const describeProblem = ({ kind, reason }) => kind === 'maintenance' ? `maintenance: ${reason}` : reason
const worstFirst = (a, b) => Object.keys(LEVELS).indexOf(a.level) - Object.keys(LEVELS).indexOf(b.level)

function problemsOf({ problems, commands, health }) {
  const list = problems.map((problem, i) => ({ level: problem.level, text: describeProblem(problem), commands: commands[i] }))
  if (health === 'unknown') {
    list.push({ level: health, text: 'its files are still being examined; if this lasts, check the disks of the log and its archive' })
  }
  return list.sort(worstFirst)
}

// The next four return [text, class].
function ageLabel(stream, suffix = '') {
  if (stream.retired) return ['retired', 'muted']
  if (stream.age_ms === null) return ['none', isSilent(stream) ? 'warn' : 'muted']
  return [formatDuration(stream.age_ms) + suffix, isSilent(stream) ? 'warn' : '']
}

function freeLabel(stream) {
  const problem = stream?.problems.find(({ kind, reason }) => kind === 'disk' && reason.startsWith('the disk'))
  return [formatBytes(stream?.disk_free_bytes), problem ? LEVELS[problem.level][1] : '']
}

function lagLabel(rows) {
  return [compact(rows), rows > LAG_ROWS ? 'warn' : '']
}

function archiveLabel(stream) {
  const { error, health, archive_lost, archive_problem, archive_unseen, unarchived_rows, unarchived_ms, problems } = stream
  if (error) return ['error', 'bad']
  if (archive_lost) return ['rows missing', 'bad']
  if (archive_problem) return [stream.archive_missing ? 'missing' : 'refused', 'bad']
  if (problems.some(({ kind }) => kind === 'maintenance')) return ['failing', 'bad']
  if (unarchived_rows === undefined) return [NONE, 'muted']
  if (archive_unseen) return ['not seen', 'warn']
  if (health === 'unknown') return ['unknown', 'muted']
  if (unarchived_rows === 0) return ['up to date', 'good']
  return [`${formatDuration(unarchived_ms)} behind`, unarchived_ms > UNARCHIVED_MS ? 'warn' : '']
}

// The log still records the size and the last verification of an archive that is gone.
const showsArchive = stream => 'archive_verified_ms' in stream && !stream.archive_missing && !stream.archive_unseen

function describeVerification(stream) {
  const { verified_ms, archive_verified_ms } = stream
  if (verified_ms === undefined) return ''
  const archive = showsArchive(stream) ? `, and ${formatDuration(archive_verified_ms)} ago in the archive` : ''
  return `Oldest verification: ${formatDuration(verified_ms)} ago on this disk${archive}.`
}

function describeArchive(stream) {
  if (!stream.durable) return 'This stream has no log, so nothing is stored.'
  if (stream.error || stream.journal_bytes === undefined) return 'The archive state is not known.'
  if (stream.archive_lost) return 'Rows are missing from the archive. Run sc-seal for details.'
  if (stream.archive_problem) return `Archiving has stopped: ${stream.archive_problem}. Run sc-seal for details.`
  if (stream.unarchived_rows === undefined) return 'No archive. See sc-seal(1).'
  if (stream.archive_unseen) return 'The server cannot see the archive, so its state is not known.'
  if (stream.health === 'unknown') return 'The archive state is not known.'
  if (stream.unarchived_rows === 0) return 'Every row is archived.'
  return `${formatRows(stream.unarchived_rows)} not archived; the oldest is ${formatDuration(stream.unarchived_ms)} old.`
}

// Drawing

const $ = id => document.getElementById(id)

// Leaves unchanged text alone, so that a selection survives and screen readers do not repeat it.
function setText(element, text, tone) {
  if (element.textContent !== text) element.textContent = text
  if (tone === undefined) return
  for (const name of ['muted', 'good', 'warn', 'bad']) element.classList.toggle(name, name === tone)
}

function addRow(table, index, cells) {
  const row = table.insertRow(index)
  for (const cell of cells) setText(row.insertCell(), ...cell)
}

const create = (tag, textContent = '', className = '') => Object.assign(document.createElement(tag), { textContent, className })

// Each item is an array of nodes and strings. Like setText, it leaves unchanged items alone.
function setItems(list, items) {
  list.hidden = !items.length
  while (list.children.length > items.length) list.lastChild.remove()
  items.forEach((parts, i) => {
    const item = create('li')
    item.append(...parts)
    if (!list.children[i]) list.append(item)
    else if (!list.children[i].isEqualNode(item)) list.children[i].replaceWith(item)
  })
}

// A browser may break a line after any hyphen, which would split an option or a program's name.
function withWholeOptions(text) {
  return text.split(/(?<!\S)((?:--?|sc-)[a-z][a-z-]{0,24})/i).map((part, i) => i % 2 ? create('span', part, 'unbroken') : part)
}

// Like setText, for a text that has a command.
function setCommand(element, text) {
  if (element.textContent !== text) element.replaceChildren(...withWholeOptions(text))
}

// The commands occur in the text in their order.
function withCommands(text, commands = []) {
  if (!commands.length) return withWholeOptions(text)
  const last = commands.at(-1)
  const at = text.lastIndexOf(last)
  const code = create('code')
  setCommand(code, last)
  return [...withCommands(text.slice(0, at), commands.slice(0, -1)), code, ...withWholeOptions(text.slice(at + last.length))]
}

function setProblems(list, problems) {
  setItems(list, problems.map(({ level, text, commands }) =>
    level ? [create('b', ...LEVELS[level]), ' ', ...withCommands(text, commands)] : withWholeOptions(text)))
}

function drawChart(svg, history) {
  const peak = Math.max(0, ...history.map(point => point.rate))
  const spanMs = Math.max(10000, history.length ? server.clock_ms - history[0].ms : 0)
  const points = history.map(({ ms, rate }) =>
    [100 - 100 * (server.clock_ms - ms) / spanMs, 100 - 100 * rate / (peak || 1)])
  const [area, line] = svg.children
  svg.classList.toggle('idle', peak === 0)
  line.setAttribute('points', points.join(' '))
  area.setAttribute('points', [[points[0]?.[0] ?? 100, 100], ...points, [100, 100]].join(' '))
  return { peak, spanMs }
}

function drawTotals() {
  const sum = value => [...streams.values()].reduce((total, stream) => total + (value(stream) || 0), 0)
  setText($('server'), `${server.version} · up ${formatDuration(server.uptime_ms)}`)
  setText($('total-streams'), exact(streams.size))
  const isMeasuring = streams.size && [...streams.values()].every(stream => stream.rate === undefined)
  setText($('total-rate'), isMeasuring ? NONE : formatRate(sum(stream => stream.rate)))
  setText($('total-subscribers'), exact(sum(stream => stream.subscribers)))
  setText($('total-size'), formatBytes(sum(localBytes)))
  const measured = [...streams.values()].filter(stream => 'disk_free_bytes' in stream)
  setText($('total-free'), ...freeLabel(measured.sort((a, b) => a.disk_free_bytes - b.disk_free_bytes)[0]))
  const warning = count => [exact(count), count ? 'warn' : 'muted']
  setText($('total-outage'), ...warning(sum(stream => stream.in_outage)))
  setText($('total-silent'), ...warning(sum(isSilent)))
  setText($('total-lagging'), ...warning(sum(isLagging)))
  setText($('total-stale'), ...warning(sum(isStale)))
  setText($('total-warning'), ...warning(sum(stream => stream.health === 'warning')))
  const failing = server.unavailable + sum(stream => stream.health === 'critical')
  setText($('total-failing'), exact(failing), failing ? 'bad' : 'muted')
}

// The stream list

const compareNames = new Intl.Collator('en', { numeric: true }).compare
const sortKeys = { // descending; ties stay in name order
  problems: ({ health, in_outage }) => health === 'critical' ? 3 : in_outage ? 2 : health === 'ok' ? 0 : 1,
  name: () => 0,
  rate: stream => stream.rate ?? 0,
  age: stream => stream.retired ? -1 : stream.age_ms ?? -1,
  subscribers: stream => stream.subscribers,
  lag: largestLag,
  size: stream => localBytes(stream) || 0,
  archive: stream => stream.archive_unseen || archiveLabel(stream)[1] === 'bad' ? Number.MAX_VALUE : stream.unarchived_ms ?? -1,
}
const streamLinks = () => [...$('streams').querySelectorAll('a')]
const focusList = () => $('streams').querySelector('[tabindex="0"]')?.focus()

// It ends at the server's time, so that the rows share one axis, and an outdated timeline ends in an unknown period.
function drawDay(strip, timeline) {
  if (timeline) drawStrip(strip, timeline, timeline.windows[0], server.time_ms)
  else strip.replaceChildren(create('i', '', 'unknown'))
  strip.title = `Last 24 hours: ${timeline ? describeWindow(timeline, timeline.windows[0]) : 'not known yet'}`
}

function drawStreamRow(row, stream) {
  const [name, trend, rate, age, subscribers, lag, size, archive] = row.cells
  const [link, outage, day] = name.children
  outage.hidden = !stream.in_outage
  row.classList.toggle('durable', stream.durable)
  day.hidden = !stream.durable
  drawDay(day, presentTimeline(stream))
  setText(link, formatName(stream.name), LEVELS[stream.health][1])
  link.title = stream.name
  link.href = `#${new URLSearchParams({ stream: stream.name })}`
  link.setAttribute('aria-current', stream.name === selected?.name)
  drawChart(trend.firstElementChild, stream.history)
  setText(rate, formatRate(stream.rate), stream.rate ? '' : 'muted')
  setText(age, ...ageLabel(stream))
  setText(subscribers, exact(stream.subscribers), stream.subscribers ? '' : 'muted')
  if (!stream.subscribers && !stream.consumers.length) setText(lag, NONE, 'muted')
  else setText(lag, compact(largestLag(stream)), isLagging(stream) ? 'warn' : '')
  setText(size, formatBytes(localBytes(stream)))
  setText(archive, ...archiveLabel(stream))
}

function describeEmptyList(filter) {
  if (streams.size) return `No stream matches “${filter}”.`
  if (server.has_prefix) return 'This token is limited by prefix, and no stream matches it. To see other streams, sign in with another token.'
  return 'No streams yet. Run “sc-log create DIR/NAME” in the served directory, and the log appears here.'
}

function drawList() {
  const filter = $('filter').value.trim()
  const key = sortKeys[$('sort').value]
  const matches = [...streams.values()]
    .filter(stream => formatName(stream.name).toLowerCase().includes(filter.toLowerCase()))
    .sort((a, b) => key(b) - key(a))
  pageIndex = Math.max(0, Math.min(pageIndex, Math.ceil(matches.length / PAGE_STREAMS) - 1))
  const first = pageIndex * PAGE_STREAMS
  shown = matches.slice(first, first + PAGE_STREAMS)

  const body = $('streams')
  const focusedName = body.querySelector(':focus')?.title
  while (body.rows.length > shown.length) body.deleteRow(-1)
  while (body.rows.length < shown.length) body.append($('stream-row').content.firstElementChild.cloneNode(true))
  shown.forEach((stream, i) => drawStreamRow(body.rows[i], stream))

  // The list is one tab stop, and the focus follows its stream when the order changes.
  const links = streamLinks()
  const stop = links.find(link => link.title === (focusedName ?? selected?.name)) ?? links[0]
  for (const link of links) link.tabIndex = link === stop ? 0 : -1
  if (focusedName !== undefined) stop?.focus({ preventScroll: true })

  $('list-axis').hidden = !shown.some(stream => stream.durable)
  $('empty').hidden = matches.length > 0
  setText($('empty'), describeEmptyList(filter))
  $('pager').hidden = matches.length <= PAGE_STREAMS
  $('previous').disabled = pageIndex === 0
  $('next').disabled = first + shown.length === matches.length
  setText($('range'), `${exact(first + 1)}–${exact(first + shown.length)} of ${exact(matches.length)}`)
}

// The selected stream

const requestedName = () => new URLSearchParams(location.hash.slice(1)).get('stream')

function updateSelection() {
  const requested = requestedName()
  const name = [requested, selected?.name, streams.keys().next().value].find(name => streams.has(name))
  $('main').classList.toggle('open', name === requested)
  $('detail').hidden = name === undefined
  if (selected && selected.name === name) return
  selected = name === undefined ? null : { name, after: 0n, paused: false }
  for (const id of ['tail', 'peers', 'peer-count', 'first-offset', 'end-offset']) $(id).replaceChildren()
  $('timeline').hidden = $('problem').hidden = true
}

function drawStandby(standby) {
  $('standby-box').hidden = !standby
  if (!standby) return
  const switches = `${exact(standby.switches)} ${standby.switches === 1 ? 'switch' : 'switches'}`
  setText($('standby'), `${standby.ready ? 'ready' : 'not ready'}, ${switches}`, standby.ready ? 'good' : 'warn')
}

// An outage is no problem of the check, because a capture may be stopped on purpose. It only replaces “OK”.
function drawHealth(stream) {
  const outage = openOutage(presentTimeline(stream))
  setText($('health'), ...stream.in_outage && stream.health === 'ok' ? ['In outage', 'warn'] : LEVELS[stream.health])
  $('outage').hidden = !outage
  if (outage) setText($('outage'), `Outage for ${formatBound(outage.span[1] - outage.span[0])}: no capture is listening`)
}

function drawSelected() {
  const stream = streams.get(selected.name)
  const { peak, spanMs } = drawChart($('chart'), stream.history)
  setText($('name'), formatName(stream.name))
  drawHealth(stream)
  setText($('rate'), formatRate(stream.rate))
  setText($('age'), ...ageLabel(stream, ' ago'))
  drawStandby(stream.standby_connection)
  setText($('peak'), stream.history.length ? `Peak ${formatRate(peak)} rows/s` : 'Measuring the rate…')
  setText($('span'), `${formatDuration(spanMs)} ago`)
  const [free, freeTone] = freeLabel(stream)
  setText($('free'), free === NONE ? '' : `${free} free on this disk.`, freeTone)
  setText($('archive'), describeArchive(stream), archiveLabel(stream)[1])
  setText($('verified'), describeVerification(stream))
  setCommand($('command'), subscribeCommand(stream))

  const sizes = [stream.journal_bytes, stream.segment_bytes, showsArchive(stream) ? stream.archive_bytes : undefined]
  $('tiers').hidden = !stream.durable
  sizes.forEach((bytes, i) => {
    const [, bar, label] = $('tiers').rows[i].cells
    bar.firstChild.value = (bytes ?? 0) / Math.max(1, ...sizes.filter(Boolean))
    setText(label, formatBytes(bytes))
  })
  drawConsumers(stream.consumers)
  setCommand($('retire'), retireCommand(stream))
  drawTailState()
}

function drawConsumers(consumers) {
  $('consumer-box').hidden = !consumers.length
  $('consumers').replaceChildren()
  for (const consumer of consumers.sort((a, b) => compareNames(a.name, b.name))) {
    const { name, state, connections, lag_rows, lag_s, behind, set_aside_rows } = consumer
    const tone = behind ? 'warn' : ''
    const presence = connections > 1 ? `${connections} clients` : connections ? 'connected' : 'disconnected'
    const label = state === 'failed' || state === 'killed' ? [state, 'bad'] : [presence, connections ? '' : tone || 'muted']
    addRow($('consumers'), -1, [[name], label, [exact(lag_rows), tone],
      [lag_rows ? formatDuration(lag_s * 1000) : NONE, tone], set_aside_rows ? [exact(set_aside_rows), 'bad'] : [NONE]])
  }
}

// The timeline; lib/health/timeline.h describes its data.

const openOutage = timeline => timeline?.events.find(({ kind }) => kind === 'open')

// The server renews a timeline only now and then, and an open outage has grown since.
function presentTimeline({ cached }) {
  if (!openOutage(cached.timeline) || server.time_ms <= cached.timeline.until_ms) return cached.timeline
  const timeline = structuredClone(cached.timeline)
  for (const { outage, length_ms } of timeline.windows) {
    outage.ms = Math.min(outage.ms + server.time_ms - timeline.until_ms, length_ms)
    outage.spans.at(-1)[1] = server.time_ms
  }
  if (timeline.known) timeline.known[1] = server.time_ms
  timeline.until_ms = openOutage(timeline).span[1] = server.time_ms
  return timeline
}

function createMark(className, span, startMs, lengthMs, minPx = 0) {
  const [from, until] = span.map(ms => Math.max(0, 100 * (ms - startMs) / lengthMs))
  const mark = create('i', '', className)
  mark.style.left = `min(${from}%, 100% - ${minPx}px)`
  mark.style.width = `max(${until - from}%, ${minPx}px)`
  return mark
}

function unknownMs({ until_ms, known }, { length_ms }) {
  return length_ms - (known ? Math.max(0, known[1] - Math.max(known[0], until_ms - length_ms)) : 0)
}

// A strip starts out unknown, and only the known period is drawn over as recorded.
function drawStrip(strip, { known }, { length_ms, ...lanes }, endMs) {
  const startMs = endMs - length_ms
  const marks = [create('i', '', 'unknown')]
  if (known?.[1] > startMs) marks.push(createMark('recorded', known, startMs, length_ms))
  for (const type of DRAWING_ORDER) {
    marks.push(...lanes[type].spans.map(span => createMark(type, span, startMs, length_ms, EVENT_TYPES[type].min_px)))
  }
  strip.replaceChildren(...marks)
}

function describeWindow(timeline, period) {
  const unknown = unknownMs(timeline, period)
  const summary = []
  for (const [type, { plural }] of Object.entries(EVENT_TYPES)) {
    const { count, ms } = period[type]
    const total = type === 'outage' ? ` (${formatBound(ms)})` : ''
    if (count) summary.push(`${exact(count)} ${count === 1 ? type : plural}${total}`)
  }
  if (unknown) summary.push(`${formatDuration(unknown)} unknown`)
  return summary.join(', ') || 'no outage, gap or loss'
}

// A gap that ends with an outage, or mostly lies in one, is the same event, and is listed under it.
function foldGaps(events) {
  const overlapMs = (a, b) => Math.min(a.span[1], b.span[1]) - Math.max(a.span[0], b.span[0])
  const explains = (outage, gap) => outage.type === 'outage' && gap.type === 'gap' &&
    (outage.offsets === gap.offsets || 2 * overlapMs(outage, gap) > gap.span[1] - gap.span[0])
  const causeOf = gap => events.findLast(outage => explains(outage, gap))
  return events.filter(event => !causeOf(event)).map(event => ({ ...event, gaps: events.filter(gap => causeOf(gap) === event) }))
}

function explainEvent({ type, kind, offsets, key, reason }) {
  const [first, last] = offsets.split(' to ')
  if (type === 'loss') return `${first === last ? `Offset ${first}` : `Offsets ${offsets}`}: ${reason}`
  return `${EVENT_KINDS[kind] ?? kind}${key ? ` for ${key}` : ''}, before offset ${offsets}${reason && `: ${reason}`}`
}

function describeEvent(event) {
  const { type, kind, span: [from, until], resumed, unconfirmed, gaps } = event
  const length = `${formatBound(until - from)}${kind === 'open' ? ' so far' : ''}`
  const label = resumed && !gaps.length ? `${unconfirmed ? 'Unconfirmed' : 'Resumed'} outage` : EVENT_TYPES[type].label
  const details = [event, ...gaps].map(part => create('small', explainEvent(part)))
  if (unconfirmed && !gaps.length) details.push(create('small', 'A replay was requested but not confirmed, so messages may be missing'))
  return [create('b', label), ` ${formatTime(from)}, ${length} `, ...details]
}

function drawTimeline(timeline) {
  $('timeline').hidden = !timeline
  if (!timeline) return
  const { windows: [day, month], events, until_ms, unknown } = timeline
  for (const [id, period] of Object.entries({ day, month })) {
    drawStrip($(id), timeline, period, until_ms)
    setText($(`${id}-summary`), describeWindow(timeline, period))
  }
  const notes = unknownMs(timeline, month) ? [unknown] : []
  const omitted = month.outage.count + month.gap.count + month.loss.count - events.length
  if (omitted) notes.unshift(`${exact(omitted)} more are drawn but not listed; see sc-log info.`)
  for (const label of document.querySelectorAll('.until')) setText(label, formatTime(until_ms).slice(11))
  setItems($('events'), foldGaps(events).sort((a, b) => b.span[0] - a.span[0]).map(describeEvent))
  setCommand($('timeline-note'), notes.join(' '))
}

// The tail and the subscribers

function drawTailState() {
  const { paused, sampled, after, failed, hasEarlierRows } = selected
  const order = sampled ? 'sampled, newest first' : 'newest first'
  const empty = failed ? 'not available' : hasEarlierRows ? 'only in the archive' : 'waiting for a row'
  setText($('pause'), paused ? 'Resume' : 'Pause')
  setText($('tail-state'), paused ? 'paused' : after ? order : empty, paused ? 'warn' : '')
  $('tail-box').hidden = !after
}

// Positions and messages arrive as strings, so no number is rounded.
function extendTail({ rows, durable }) {
  selected.sampled = false
  for (const { position, text, omitted_bytes } of rows) {
    const skipped = BigInt(position) - selected.after - 1n
    if (selected.after && skipped > 0n) {
      addRow($('tail'), 0, [['⋮'], [`${formatRows(skipped)} not shown`, 'muted']])
      selected.sampled = true
    }
    const rest = omitted_bytes ? `… (${formatBytes(omitted_bytes)} more)` : ''
    addRow($('tail'), 0, [[durable ? position : ''], [text + rest]])
    selected.after = BigInt(position)
  }
  while ($('tail').rows.length > TAIL_ROWS) $('tail').deleteRow(-1)
}

function acceptDetail(detail) {
  const { subscribers, slowest } = detail
  const silence = isSilent(detail) ? 'No row has arrived for over a minute. Check the program that appends to this stream.' : ''
  const problems = problemsOf(detail)
  const remark = detail.tail_error ?? (problems.length ? '' : silence)
  setProblems($('problem'), remark ? [...problems, { text: remark }] : problems)
  const stream = streams.get(detail.name)
  stream.cached.timeline = detail.timeline
  drawTimeline(presentTimeline(stream))
  drawHealth(stream)
  setText($('first-offset'), detail.first_offset ?? NONE)
  setText($('end-offset'), detail.end_offset ?? NONE)
  setText($('peer-count'), subscribers > slowest.length
    ? `the slowest ${slowest.length} of ${exact(subscribers)}` : `${subscribers || 'none'} connected`)
  $('peer-table').hidden = !slowest.length
  $('peers').replaceChildren()
  for (const { peer, reading, lag_rows } of slowest) addRow($('peers'), -1, [[peer], [reading], lagLabel(lag_rows)])
  selected.failed = Boolean(detail.tail_error)
  selected.hasEarlierRows = detail.earlier_rows > 0
  if (!selected.paused) extendTail(detail)
  drawTailState()
}

// The server replaces the bytes of a name that is not UTF-8, and the page cannot ask for that stream.
function showMissingDetail() {
  const reason = selected.name.includes('\ufffd') ? 'its name is not UTF-8; rename the log' : 'it is no longer served'
  setProblems($('problem'), [...problemsOf(streams.get(selected.name)), { text: `Cannot show this stream's details: ${reason}.` }])
  selected.failed = true
  drawTailState()
}

function draw() {
  updateSelection()
  drawTotals()
  drawList()
  if (selected) drawSelected()
}

// The connection

// Browsers that block site data throw here. The token then lasts until the next reload.
function tabStorage() {
  try {
    return sessionStorage
  } catch {
    return {}
  }
}

function setToken(value) {
  token = tabStorage()[base] = value
  poll()
}

function fetchWithToken(url) {
  const tokenBytes = String.fromCharCode(...new TextEncoder().encode(token))
  return fetch(url, {
    headers: token ? { Authorization: `Bearer ${tokenBytes}` } : {},
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
}

// sc-serve gives its reasons as plain text. A proxy's error is usually a whole page.
async function readRefusal(response) {
  const { status, headers } = response
  const reason = headers.get('Content-Type')?.startsWith('text/plain') ? (await response.text()).trim() : ''
  return Object.assign(new Error(response.statusText), {
    status, reason, needsToken: status === 401 || status === 403 || headers.has('WWW-Authenticate'),
  })
}

async function request(query, signal) {
  const response = await fetchWithToken(`${base}stats?${query}`)
  if (!response.ok) throw await readRefusal(response)
  const body = await response.json()
  signal.throwIfAborted()
  return body
}

// A 404 concerns only that stream, so the rest of the page stays live.
async function renewDetail(signal) {
  try {
    acceptDetail(await request(new URLSearchParams({ detail: selected.name, after: selected.after }), signal))
  } catch (error) {
    if (error.status !== 404 || signal.aborted) throw error
    showMissingDetail()
  }
}

// Only for the rows that are shown, oldest first. Names that do not fit into the URL wait for the next poll.
async function renewTimelines(signal) {
  const isDue = ({ durable, cached }) => durable && !(cached.timeline && server.clock_ms - cached.ms < TIMELINE_MS)
  const due = shown.filter(isDue).sort((a, b) => (a.cached.ms ?? 0) - (b.cached.ms ?? 0))
  const query = () => `timelines=${due.map(({ name }) => `${encodeURIComponent(name)},`).join('')}`
  if (!due.length) return
  while (due.length > 1 && query().length > QUERY_CHARS) due.pop()
  const { timelines } = await request(query(), signal)
  due.forEach(({ cached }, i) => Object.assign(cached, { timeline: timelines[i], ms: server.clock_ms }))
  drawList()
}

// Derives the rate from the stream's entry in the previous overview.
function withHistory(stream, ms) {
  const old = streams.get(stream.name)
  const count = { ms, rows: stream.rows_in }
  if (old?.started_us !== stream.started_us) {
    // After a restart, this name may belong to another log.
    if (selected?.name === stream.name) selected = null
    return { ...stream, count, history: [], cached: {} }
  }
  stream.cached = stream.in_outage === old.in_outage ? old.cached : { ...old.cached, ms: 0 } // due at once
  const elapsedMs = ms - old.count.ms
  if (elapsedMs < POLL_MS / 2) return { ...stream, count: old.count, rate: old.rate, history: old.history }
  const rate = 1000 * (count.rows - old.count.rows) / elapsedMs
  return { ...stream, count, rate, history: [...old.history.filter(point => ms - point.ms <= CHART_MS), { ms, rate }] }
}

function showConnection(label, tone, notices, needsToken = false) {
  setText($('connection'), label, tone)
  setProblems($('notice'), notices)
  $('main').hidden = !server
  $('main').classList.toggle('stale', tone === 'bad')
  $('login').hidden = !needsToken
  $('logout').hidden = !server || !token
  const outages = [...streams.values()].filter(stream => stream.in_outage).length
  const states = tone === 'good' ? [LEVELS[notices[0]?.level]?.[0], outages && `${exact(outages)} in outage`] : [label] // the worst is first
  document.title = [...states.filter(Boolean), 'sc-serve', location.host].join(' · ')
}

// Problems are equal if they differ only in their commands, quoted names and numbers.
function essenceOf({ level, text, commands = [] }) {
  return level + commands.reduce((rest, command) => rest.replace(command, ''), text).replace(/(?<!\w)'[^']*'|\d[\w.]*/g, '')
}

function describeProblems({ unavailable_logs, maintenance, time_ms, has_prefix }) {
  const requested = requestedName()
  const offsetMs = time_ms - Date.now()
  const problems = unavailable_logs.map(({ name, reason }) => ({ level: 'critical', text: `${name} cannot be served: ${reason}` }))
  const worst = [...streams.values()].flatMap(stream => problemsOf(stream).slice(0, 1).map(problem => ({ ...problem, stream })))
  for (const [first, ...equal] of Map.groupBy(worst, essenceOf).values()) {
    const others = equal.length ? ` (and ${exact(equal.length)} more like it)` : ''
    problems.push({ ...first, text: `${formatName(first.stream.name)}${others}: ${first.text}` })
  }
  const omitted = problems.sort(worstFirst).splice(NOTICE_LINES).length
  const lines = omitted ? [`${omitted} more; the link “stats” lists all.`] : []
  if (maintenance?.running === false) lines.push('sc-seal has stopped and will be restarted.')
  if (Math.abs(offsetMs) > CLOCK_MS) {
    lines.push(`The server's clock is ${formatDuration(Math.abs(offsetMs))} ${offsetMs > 0 ? 'ahead of' : 'behind'} this browser's.`)
  }
  if (requested !== null && !streams.has(requested)) {
    lines.push(`The stream in this address is not served${has_prefix ? ', or this token may not read it' : ''}.`)
  }
  return [...problems, ...lines.map(text => ({ text }))]
}

function acceptOverview(overview) {
  server = { ...overview, received: new Date() }
  overview.streams.sort((a, b) => compareNames(a.name, b.name))
  streams = new Map(overview.streams.map(stream => [stream.name, withHistory(stream, overview.clock_ms)]))
  showConnection('Live', 'good', describeProblems(overview))
  draw()
}

function describeFailure({ status, reason }) {
  if (status === 401) return 'The server does not accept this token.'
  if (status === 403) return 'This token has no read permission.'
  return status ? `The server responded with HTTP status ${status}${reason && `: ${reason}`}.` : 'The server is not responding.'
}

function showLogin(error) {
  const wasHidden = $('login').hidden
  server = selected = null
  setText($('server'), '')
  showConnection('Token required', 'warn', [], true)
  setText($('login-error'), token ? describeFailure(error) : '')
  if (wasHidden) $('token').focus()
}

function showFailure(error) {
  const age = server ? ` The figures below are from ${server.received.toLocaleTimeString()}.` : ''
  showConnection('Disconnected', 'bad', [{ text: `${describeFailure(error)}${age} Retrying…` }])
}

// Replaces the running poll loop. A hidden tab sends no requests.
async function poll() {
  polling.abort()
  polling = new AbortController()
  const { signal } = polling
  while (!signal.aborted && !document.hidden) {
    try {
      acceptOverview(await request('overview', signal))
      if (selected) await renewDetail(signal)
      await renewTimelines(signal)
    } catch (error) {
      if (signal.aborted) return
      if (error.needsToken) showLogin(error)
      else showFailure(error)
      // After any other status, as while the token file is unusable, the same token may work again.
      if (error.status === 401 || error.status === 403) return
    }
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
  }
}

// Input

function showPage(index) {
  pageIndex = index
  drawList()
}

// On a small screen, the pager is far below the first row.
function turnPage(step) {
  showPage(pageIndex + step)
  if ($('list').getBoundingClientRect().top < 0) $('list').scrollIntoView()
}

function navigate(hash) {
  if (hash !== location.hash) history.pushState(null, '', hash || location.pathname)
  poll()
  if (!server) return
  draw()
  if (hash) $('name').focus()
  else focusList()
}

async function copyCommand() {
  let copied = true
  try {
    await navigator.clipboard.writeText($('command').textContent)
  } catch { // the clipboard API needs HTTPS or localhost
    getSelection().selectAllChildren($('command'))
    copied = document.execCommand('copy')
  }
  setText($('copy'), copied ? 'Copied' : 'Press Ctrl+C')
  setTimeout(() => setText($('copy'), 'Copy'), 2000)
}

// A link cannot send the token, so the page requests the text, and the browser shows that copy.
async function openWithToken(event) {
  if (!server || !token) return
  event.preventDefault()
  try {
    const response = await fetchWithToken(event.target.href)
    location.assign(URL.createObjectURL(new Blob([await response.text()], { type: 'text/plain; charset=utf-8' })))
  } catch (error) {
    showFailure(error)
  }
}

function handleKey(event) {
  if (!server || event.ctrlKey || event.metaKey || event.altKey) return
  const links = streamLinks()
  const index = links.indexOf(event.target)
  const inFilter = event.target === $('filter')
  if (event.key === '/' && !inFilter) $('filter').focus()
  else if (event.key === 'Escape' && !inFilter) navigate('')
  else if (event.key === 'Enter' && inFilter) links[0]?.click()
  else if (event.key === 'ArrowDown' && (inFilter || index >= 0)) links[index + 1]?.focus()
  else if (event.key === 'ArrowUp' && index >= 0) (links[index - 1] ?? $('filter')).focus()
  else return
  event.preventDefault()
}

$('filter').oninput = $('sort').onchange = () => showPage(0)
$('previous').onclick = () => turnPage(-1)
$('next').onclick = () => turnPage(1)
$('back').onclick = () => navigate('')
$('copy').onclick = copyCommand
$('logout').onclick = () => setToken('')
$('streams').onclick = event => {
  const link = event.target.closest('tr')?.querySelector('a')
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return
  event.preventDefault()
  navigate(link.hash)
}
$('pause').onclick = () => {
  selected.paused = !selected.paused
  drawTailState()
}
$('login').onsubmit = event => {
  event.preventDefault()
  setToken($('token').value.trim())
  $('login').reset()
}
for (const link of document.querySelectorAll('footer a')) {
  link.href = base + link.getAttribute('href')
  link.onclick = openWithToken
}
document.addEventListener('keydown', handleKey)
document.addEventListener('visibilitychange', poll)
window.addEventListener('hashchange', () => navigate(location.hash))
poll()
