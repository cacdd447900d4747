import { UnknownRegionError } from '../errors.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { regionLabelRuleJson } from '../schedule/placement/region-label-format.ts'
import { idParameter, nameParameter } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseJsonBody, parseJsonObjectBody } from './json-body.ts'
import type { Json } from './json-format.ts'
import { withRuleHttpErrors } from './rule-errors.ts'

/** Region label routes (pd v6.1.0, server/api/region_label.go). */
export function regionLabelRoutes({ regionLabels, regions }: EmbeddedPlacementDriver): Route[] {
  const labelsOf = (request: RouteRequest): ReadonlyMap<string, string> => {
    const id = idParameter(request)
    const state = regions.byId(id)
    if (state === undefined) throw new HttpError(404, new UnknownRegionError(id).message)
    return regionLabels.forRegion(state.region)
  }
  return [
    { method: 'GET', path: '/config/region-label/rules', handle: () => regionLabels.all().map(toJson) },
    {
      method: 'GET',
      path: '/config/region-label/rules/ids',
      handle({ body }) {
        const ids = requireList(parseJsonBody(body), 'ids')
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
        withRuleHttpErrors(async () => {
          const { sets, deletes } = parseJsonObjectBody(body)
          const rulesToSet = requireList(sets ?? [], 'sets').map((rule) => regionLabels.parse(rule))
          await regionLabels.change(rulesToSet, requireList(deletes ?? [], 'deletes').map(String))
          return 'Update region label rules successfully.'
        }),
    },
    {
      method: 'POST',
      path: '/config/region-label/rule',
      handle: ({ body }) =>
        withRuleHttpErrors(async () => {
          await regionLabels.change([regionLabels.parse(parseJsonBody(body))], [])
          return 'Update region label rule successfully.'
        }),
    },
    {
      method: 'GET',
      path: '/config/region-label/rule/{id}',
      handle(request) {
        const id = nameParameter(request, 'id')
        const rule = regionLabels.get(id)
        if (rule === undefined) throw new HttpError(404, `region label rule not found for id ${id}`)
        return toJson(rule)
      },
    },
    {
      method: 'DELETE',
      path: '/config/region-label/rule/{id}',
      handle: (request) =>
        withRuleHttpErrors(async () => {
          await regionLabels.remove(nameParameter(request, 'id'))
          return 'Delete rule successfully.'
        }),
    },
    {
      method: 'GET',
      path: '/region/id/{id}/label/{key}',
      handle: (request) => labelsOf(request).get(nameParameter(request, 'key')) ?? '',
    },
    {
      method: 'GET',
      path: '/region/id/{id}/labels',
      handle: (request) => [...labelsOf(request)].map(([key, value]) => ({ key, value })),
    },
  ]
}

function toJson(rule: Parameters<typeof regionLabelRuleJson>[0]): Json {
  return regionLabelRuleJson(rule) as unknown as Json
}

function requireList(value: unknown, name: string): readonly unknown[] {
  if (!Array.isArray(value)) throw new HttpError(400, `${name} should be a list`)
  return value
}
