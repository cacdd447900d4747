import { goField, regionLabelRuleJson } from '@stratakv/pd-scheduler/internal'
import * as v from 'valibot'
import { unknownRegionError } from '../errors.ts'
import { isKeyspaceLabelRuleId } from '../keyspace-boundaries.ts'
import type { EmbeddedPlacementDriver } from '../placement-driver.ts'
import { idParameter, nameParameter } from './http-parameters.ts'
import { HttpError, type Route, type RouteRequest } from './http-routes.ts'
import { parseBodyFields, parseJsonBody, validate } from './json-body.ts'
import { withRuleHttpErrors } from './rule-errors.ts'

/** Region label routes (pd v6.1.0, server/api/region_label.go). */
export function regionLabelRoutes({ regionLabels, regions }: EmbeddedPlacementDriver): Route[] {
  const labelsOf = (request: RouteRequest): ReadonlyMap<string, string> => {
    const id = idParameter(request)
    const state = regions.byId(id)
    if (state === undefined) throw new HttpError(404, unknownRegionError(id).message)
    return regionLabels.forRegion(state.region)
  }
  const checkId = (id: string) => {
    if (isKeyspaceLabelRuleId(id))
      throw new HttpError(400, `the rule ${id} is reserved for the boundaries of a keyspace`)
    return id
  }
  const parse = (json: unknown) => {
    const rule = regionLabels.parse(json)
    checkId(rule.id)
    return rule
  }

  return [
    { method: 'GET', path: '/config/region-label/rules', handle: () => regionLabels.all().map(regionLabelRuleJson) },
    {
      method: 'GET',
      path: '/config/region-label/rules/ids',
      handle({ body }) {
        const ids = validate(v.array(v.unknown(), 'ids should be a list'), parseJsonBody(body))
        return regionLabels
          .all()
          .filter(({ id }) => ids.includes(id))
          .map(regionLabelRuleJson)
      },
    },
    {
      method: 'PATCH',
      path: '/config/region-label/rules',
      handle: ({ body }) =>
        withRuleHttpErrors(async () => {
          const { sets, deletes } = parseBodyFields(body, {
            sets: goField.list(v.unknown()),
            deletes: goField.list(v.string('deletes should be a list of strings')),
          })
          await regionLabels.change(sets.map(parse), deletes.map(checkId))
          return 'Update region label rules successfully.'
        }),
    },
    {
      method: 'POST',
      path: '/config/region-label/rule',
      handle: ({ body }) =>
        withRuleHttpErrors(async () => {
          await regionLabels.change([parse(parseJsonBody(body))], [])
          return 'Update region label rule successfully.'
        }),
    },
    {
      method: 'GET',
      path: '/config/region-label/rule/:id',
      handle(request) {
        const id = nameParameter(request, 'id')
        const rule = regionLabels.get(id)
        if (rule === undefined) throw new HttpError(404, `region label rule not found for id ${id}`)
        return regionLabelRuleJson(rule)
      },
    },
    {
      method: 'DELETE',
      path: '/config/region-label/rule/:id',
      handle: (request) =>
        withRuleHttpErrors(async () => {
          await regionLabels.remove(checkId(nameParameter(request, 'id')))
          return 'Delete rule successfully.'
        }),
    },
    {
      method: 'GET',
      path: '/region/id/:id/label/:key',
      handle: (request) => labelsOf(request).get(nameParameter(request, 'key')) ?? '',
    },
    {
      method: 'GET',
      path: '/region/id/:id/labels',
      handle: (request) => [...labelsOf(request)].map(([key, value]) => ({ key, value })),
    },
  ]
}
