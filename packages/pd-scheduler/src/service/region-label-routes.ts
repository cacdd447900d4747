import { UnknownRegionError } from '../errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { regionLabelRuleJson } from '../schedule/placement/region-label-format.ts'
import { idParameter, nameParameter } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseJsonBody, parseJsonObjectBody } from './json-body.ts'
import type { Json } from './json-format.ts'
import { withRuleStatus } from './rule-errors.ts'

/** Region label routes (pd v6.1.0, server/api/region_label.go). */
export function regionLabelRoutes({ regionLabels, regions }: EmbeddedPlacementDriver): Route[] {
  const labelsOf = (call: RouteRequest): ReadonlyMap<string, string> => {
    const id = idParameter(call)
    const state = regions.byId(id)
    if (state === undefined) throw new HttpError(404, new UnknownRegionError(id).message)
    return regionLabels.of(state.region)
  }
  return [
    { method: 'GET', path: '/config/region-label/rules', handle: () => regionLabels.all().map(toJson) },
    {
      method: 'GET',
      path: '/config/region-label/rules/ids',
      handle({ body }) {
        const ids = listOf(parseJsonBody(body), 'ids')
        return regionLabels
          .all()
          .filter(({ id }) => ids.includes(id))
          .map(toJson)
      },
    },
    {
      method: 'PATCH',
      path: '/config/region-label/rules',
      handle: ({ body }) =>
        withRuleStatus(async () => {
          const { sets, deletes } = parseJsonObjectBody(body)
          const put = listOf(sets ?? [], 'sets').map((rule) => regionLabels.read(rule))
          await regionLabels.change(put, listOf(deletes ?? [], 'deletes').map(String))
          return 'Update region label rules successfully.'
        }),
    },
    {
      method: 'POST',
      path: '/config/region-label/rule',
      handle: ({ body }) =>
        withRuleStatus(async () => {
          await regionLabels.change([regionLabels.read(parseJsonBody(body))], [])
          return 'Update region label rule successfully.'
        }),
    },
    {
      method: 'GET',
      path: '/config/region-label/rule/{id}',
      handle(call) {
        const id = nameParameter(call, 'id')
        const rule = regionLabels.get(id)
        if (rule === undefined) throw new HttpError(404, `region label rule not found for id ${id}`)
        return toJson(rule)
      },
    },
    {
      method: 'DELETE',
      path: '/config/region-label/rule/{id}',
      handle: (call) =>
        withRuleStatus(async () => {
          await regionLabels.remove(nameParameter(call, 'id'))
          return 'Delete rule successfully.'
        }),
    },
    {
      method: 'GET',
      path: '/region/id/{id}/label/{key}',
      handle: (call) => labelsOf(call).get(nameParameter(call, 'key')) ?? '',
    },
    {
      method: 'GET',
      path: '/region/id/{id}/labels',
      handle: (call) => [...labelsOf(call)].map(([key, value]) => ({ key, value })),
    },
  ]
}

function toJson(rule: Parameters<typeof regionLabelRuleJson>[0]): Json {
  return regionLabelRuleJson(rule) as unknown as Json
}

function listOf(value: unknown, name: string): readonly unknown[] {
  if (!Array.isArray(value)) throw new HttpError(400, `${name} should be a list`)
  return value
}
