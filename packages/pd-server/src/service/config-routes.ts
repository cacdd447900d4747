import {
  InvalidPdConfigError,
  labelValue,
  type PdConfig,
  type PdOption,
  type PdOptionName,
} from '@stratakv/pd-scheduler'
import { defaultPdConfig, pdOptionNames, pdOptions, ruleKey } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { integerQueryParameter, withHttpErrors } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { type JsonObject, parseBodyFields, parseJsonObjectBody, validate, withInput } from './json-body.ts'
import type { Json } from './json-format.ts'
import { changeStoreLimits, storeLimitsJson } from './store-routes.ts'

type Section = 'schedule' | 'replication' | 'pd-server' | 'label-property'

const updatedMessage = 'The config is updated.'

/** Routes for `pd-ctl config`, except placement rules (pd v6.1.0, server/api/config.go). */
export function configRoutes(pd: EmbeddedPlacementDriver): Route[] {
  return [
    { method: 'GET', path: '/config', handle: () => configJson(pd) },
    { method: 'POST', path: '/config', handle: (request) => changeConfig(pd, request) },
    {
      method: 'GET',
      path: '/config/default',
      handle: () => ({
        schedule: sectionJson('schedule', defaultPdConfig),
        replication: sectionJson('replication', defaultPdConfig),
        'pd-server': sectionJson('pd-server', defaultPdConfig),
      }),
    },
    ...sectionRoutes(pd, '/config/schedule', 'schedule', () => scheduleJson(pd)),
    ...sectionRoutes(pd, '/config/replicate', 'replication', () => sectionJson('replication', pd.placement)),
    { method: 'GET', path: '/config/pd-server', handle: () => pdServerJson(pd) },
    { method: 'GET', path: '/config/label-property', handle: () => labelPropertyJson(pd) },
    {
      method: 'POST',
      path: '/config/label-property',
      handle: ({ body }) => changeLabelProperty(pd, body),
    },
    { method: 'GET', path: '/config/cluster-version', handle: () => pd.clusterVersion },
    {
      method: 'POST',
      path: '/config/cluster-version',
      handle: async ({ body }) => {
        await changeClusterVersion(pd, parseJsonObjectBody(body)['cluster-version'])
        return 'The cluster version is updated.'
      },
    },
    { method: 'GET', path: '/config/replication-mode', handle: () => replicationMode },
    {
      method: 'POST',
      path: '/config/replication-mode',
      handle: ({ body }) => {
        parseBodyFields(body, { 'replication-mode': v.literal('majority', withInput('{field} must be "majority"')) })
        return 'The replication mode config is updated.'
      },
    },
  ]
}

/** Only majority replication is supported. The stores do not implement PD's dr-auto-sync mode. */
const replicationMode: Json = { 'replication-mode': 'majority' }

function configJson(pd: EmbeddedPlacementDriver): Json {
  return {
    name: pd.name,
    'client-urls': pd.clientUrls.join(','),
    'advertise-client-urls': pd.clientUrls.join(','),
    schedule: scheduleJson(pd),
    replication: sectionJson('replication', pd.placement),
    'pd-server': pdServerJson(pd),
    'cluster-version': pd.clusterVersion,
    'label-property': labelPropertyJson(pd),
    'replication-mode': replicationMode,
  }
}

function sectionJson(section: Section, config: PdConfig): { readonly [key: string]: Json } {
  const entries = pdOptionNames.flatMap((name) => {
    const option = pdOptions[name] as PdOption<unknown>
    const [first, key, ...rest] = option.key.split('.')
    return first === section && rest.length === 0 ? [[key!, option.format(config[name])] as const] : []
  })
  return Object.fromEntries(entries)
}

/** The `schedule` section. As in PD, it includes the store limits and the schedulers. */
function scheduleJson(pd: EmbeddedPlacementDriver): Json {
  const schedulers = pd.coordinator.schedulers.list()
  return {
    ...sectionJson('schedule', pd.placement),
    'store-limit': storeLimitsJson(pd),
    'schedulers-v2': schedulers.map(({ name }) => ({
      // The type of `balance-hot-region-scheduler` is `hot-region`.
      type: name.replace(/-scheduler$/, '').replace(/^balance-hot-region$/, 'hot-region'),
      args: null,
      disable: false,
      'args-payload': '',
    })),
    'schedulers-payload': Object.fromEntries(schedulers.map(({ name, settings }) => [name, settings as Json])),
  }
}

/**
 * The `pd-server` section. As in PD, a `dashboard-address` of `auto` is resolved to an actual address, so that tools
 * can link to the dashboard.
 */
function pdServerJson(pd: EmbeddedPlacementDriver): Json {
  const { dashboardAddress } = pd.placement
  return {
    ...sectionJson('pd-server', pd.placement),
    'dashboard-address': dashboardAddress === 'auto' ? (pd.clientUrls[0] ?? 'auto') : dashboardAddress,
  }
}

function labelPropertyJson(pd: EmbeddedPlacementDriver): Json {
  const { rejectLeaderLabels } = pd.placement
  return rejectLeaderLabels.length === 0 ? {} : sectionJson('label-property', pd.placement)
}

/**
 * GET and POST routes for one config section. Unknown keys are ignored, as in PD, because tools post back the whole GET
 * response with one change.
 */
function sectionRoutes(pd: EmbeddedPlacementDriver, path: string, section: Section, toJson: () => Json): Route[] {
  return [
    { method: 'GET', path, handle: toJson },
    {
      method: 'POST',
      path,
      handle: async ({ body }) => {
        const values = parseJsonObjectBody(body)
        const known = Object.entries(values).filter(([key]) => findOption(`${section}.${key}`) !== undefined)
        const requested = parseChanges(Object.fromEntries(known.map(([key, value]) => [`${section}.${key}`, value])))
        const changes = withoutUnchanged(pd, requested)
        rejectIfTtlActive(pd, changes)
        rejectIfRulesConflict(pd, changes)
        if (Object.keys(changes).length > 0) await withHttpErrors(pd.settings.change(changes))
        if (section === 'schedule' && values['store-limit'] !== undefined) {
          await changeStoreLimits(pd, values['store-limit'])
        }
        return updatedMessage
      },
    },
  ]
}

/**
 * Changes options, whose names may be given with or without the section prefix. With the query parameter `ttlSecond`,
 * the old values are restored after that time; 0 restores them immediately. Backup tools use this to pause scheduling.
 */
async function changeConfig(pd: EmbeddedPlacementDriver, { body, query }: RouteRequest): Promise<Json> {
  const { 'cluster-version': version, ...values } = parseJsonObjectBody(body)
  const seconds = integerQueryParameter(query, 'ttlSecond')
  if (seconds !== undefined) {
    const changes = parseChanges(Object.fromEntries(Object.entries(values).map(normalizeTtlEntry)))
    await withHttpErrors(pd.settings.changeWithTtl(changes, Math.max(0, seconds) * 1000))
    return updatedMessage
  }
  const changes = parseChanges(values)
  rejectIfTtlActive(pd, changes)
  rejectIfRulesConflict(pd, changes)
  if (Object.keys(changes).length > 0) await withHttpErrors(pd.settings.change(changes))
  if (version !== undefined) await changeClusterVersion(pd, version)
  return updatedMessage
}

/** Aliases that tools use for the store limit options when setting them with a TTL. */
const ttlOptionAliases: Readonly<Record<string, string>> = {
  'default-add-peer': pdOptions.addPeerPerMinute.key,
  'default-remove-peer': pdOptions.removePeerPerMinute.key,
}

/** Normalizes one entry of a request with a TTL: resolves aliases, and converts numbers that were sent as strings. */
function normalizeTtlEntry([name, value]: [string, unknown]): [string, unknown] {
  const isNumber = typeof value === 'string' && /^\d+(\.\d+)?$/.test(value)
  return [ttlOptionAliases[name] ?? name, isNumber ? Number(value) : value]
}

/** @throws HttpError if an option is unknown or its value is invalid */
function parseChanges(values: JsonObject): Partial<PdConfig> {
  const changes: Partial<Record<PdOptionName, unknown>> = {}
  for (const [key, value] of Object.entries(values)) {
    const name = findOption(key)
    if (name === undefined) throw new HttpError(400, `config item ${key} not found`)
    const option = pdOptions[name] as PdOption<unknown>
    const parsed = option.parse(value)
    if (parsed === undefined) {
      throw new HttpError(400, new InvalidPdConfigError(option.key, value, option.expected).message)
    }
    changes[name] = parsed
  }
  return changes as Partial<PdConfig>
}

/**
 * Drops options whose value is unchanged. Otherwise, posting a section back would mark all its options as explicitly
 * set.
 */
function withoutUnchanged(pd: EmbeddedPlacementDriver, changes: Partial<PdConfig>): Partial<PdConfig> {
  const isChanged = ([name, value]: [string, unknown]) =>
    JSON.stringify(value) !== JSON.stringify(pd.placement[name as PdOptionName])
  return Object.fromEntries(Object.entries(changes).filter(isChanged))
}

function findOption(key: string): PdOptionName | undefined {
  return pdOptionNames.find((name) => {
    const full = pdOptions[name].key
    return full === key || full.slice(full.indexOf('.') + 1) === key
  })
}

/** Rejects changes to options with a temporary (TTL) value, because that value would mask the change. */
function rejectIfTtlActive(pd: EmbeddedPlacementDriver, changes: Partial<PdConfig>): void {
  const ineffective = (Object.keys(changes) as PdOptionName[]).find((name) => pd.settings.isTemporary(name))
  if (ineffective === undefined) return
  const { key } = pdOptions[ineffective]
  throw new HttpError(400, `${key} has a temporary value; clear it first by setting it with ttlSecond=0`)
}

/**
 * Rejects changes that the placement rules would make ineffective, or that would remove replicas that the rules
 * require.
 */
function rejectIfRulesConflict(pd: EmbeddedPlacementDriver, changes: Partial<PdConfig>): void {
  if (!pd.placement.enablePlacementRules) return

  const hasTiFlash = pd
    .storeRecords({ includeTombstones: false })
    .some(({ meta }) => labelValue(meta.labels, 'engine') === 'tiflash')
  if (changes.enablePlacementRules === false && hasTiFlash) {
    // TiFlash replicas exist only because of rules. Without rules they would all be removed.
    throw new HttpError(400, 'cannot disable placement rules with TiFlash nodes')
  }

  if ((changes.maxReplicas ?? 1) > 1 && pd.rules.set.rules.get(ruleKey('pd', 'default'))?.role === 'leader') {
    throw new HttpError(
      400,
      'max-replicas must be 1 while the placement rule pd/default has the role leader; change the rules instead',
    )
  }

  const mirroredOptions = ['maxReplicas', 'locationLabels', 'isolationLevel'] as const
  const ineffective = mirroredOptions.find(
    (name) => changes[name] !== undefined && String(changes[name]) !== String(pd.placement[name]),
  )
  if (ineffective === undefined || pd.rules.hasDefault) return
  const { key } = pdOptions[ineffective]
  throw new HttpError(
    400,
    `${key} has no effect, because the placement rule pd/default was removed; change the rules instead`,
  )
}

async function changeClusterVersion(pd: EmbeddedPlacementDriver, version: unknown): Promise<void> {
  const text = validate(v.string('cluster-version must be a version such as "6.1.0"'), version)
  await withHttpErrors(pd.setClusterVersion(text))
}

/**
 * Handles `pd-ctl config set label-property` and `pd-ctl config delete label-property`, which add a label to a property
 * or remove one from it.
 */
async function changeLabelProperty(pd: EmbeddedPlacementDriver, body: string): Promise<Json> {
  const {
    action,
    'label-key': key,
    'label-value': value,
  } = parseBodyFields(body, {
    type: v.literal('reject-leader', withInput('type must be reject-leader')),
    action: v.picklist(['set', 'delete'], ({ input }) => `unknown action ${JSON.stringify(input)}`),
    'label-key': v.unknown(),
    'label-value': v.unknown(),
  })
  const others = pd.placement.rejectLeaderLabels.filter((label) => label.key !== key || label.value !== value)
  const labels = action === 'set' ? [...others, { key, value }] : others
  await withHttpErrors(pd.settings.change(parseChanges({ [pdOptions.rejectLeaderLabels.key]: labels })))
  return updatedMessage
}
