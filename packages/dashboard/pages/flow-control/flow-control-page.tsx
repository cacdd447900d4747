import { useMemo } from 'preact/hooks'
import type { Polled } from '../data/polled.ts'
import { type StoreAnswer, useStoreAnswers } from '../data/store-answers.ts'
import { addressValue, addressWith } from '../shell/address.ts'
import { Link } from '../shell/link.tsx'
import type { Page } from '../shell/page.ts'
import { bytesText } from '../ui/amount.ts'
import { Panel } from '../ui/panel.tsx'
import { ProfileLink } from '../ui/profile-link.tsx'
import { SilentStores } from '../ui/silent-stores.tsx'
import { Table } from '../ui/table.tsx'
import { momentText } from '../ui/time-words.ts'
import { type Flow, flowCurves, level0FilesOf, pendingBytesOf } from './flow-curve.ts'
import { limitText } from './flow-words.ts'
import { StepCurve } from './step-curve.tsx'

type AllFlows = Polled<readonly StoreAnswer<Flow>[]>

const maxShownCount = 200

export const flowControlPage: Page = { name: 'flow-control', title: 'Flow control', Content: FlowControl }

function FlowControl() {
  const flows: AllFlows = useStoreAnswers<Flow>('flow-control')
  const known = flows.value?.filter(({ value }) => value !== undefined) ?? []
  const chosen = known.find(({ storeId }) => String(storeId) === addressValue('store')) ?? known[0]
  return (
    <>
      <Stores flows={flows} chosenId={chosen?.storeId} />
      {chosen?.value !== undefined && (
        <>
          <Curves flow={chosen.value} storeId={chosen.storeId} at={flows.at!} />
          <Steps flow={chosen.value} storeId={chosen.storeId} />
        </>
      )}
    </>
  )
}

function Stores({ flows, chosenId }: { readonly flows: AllFlows; readonly chosenId: number | undefined }) {
  return (
    <Panel title="What clients may write now" data={flows}>
      {(answers) => (
        <>
          <SilentStores answers={answers} />
          <Table
            caption="Stores with their limits and what compaction still has to do"
            columns={[
              {
                title: 'Store',
                cell: ({ storeId }) => (
                  <Link to={addressWith({ store: storeId })} isCurrent={storeId === chosenId}>
                    Store {storeId}
                  </Link>
                ),
              },
              { title: 'Limit', cell: ({ flow }) => limitText(flow) },
              { title: 'Policy', cell: ({ flow }) => flow.policy ?? 'off' },
              { title: 'Left to compact', cell: ({ flow }) => bytesText(pendingBytesOf(flow.debts)), isNumber: true },
              { title: 'Files at level 0', cell: ({ flow }) => level0FilesOf(flow.debts), isNumber: true },
            ]}
            rows={answers.flatMap(({ storeId, value }) => (value === undefined ? [] : [{ storeId, flow: value }]))}
            keyOf={({ storeId }) => storeId}
            empty="No store has answered."
          />
        </>
      )}
    </Panel>
  )
}

interface StoreFlow {
  readonly flow: Flow
  readonly storeId: number
}

/** @param at when `flow` came, Unix milliseconds */
function Curves({ flow, storeId, at }: StoreFlow & { readonly at: number }) {
  const { times, bytesPerSecond, pendingBytes, level0Files } = useMemo(() => flowCurves(flow, at), [flow, at])
  if (times.length < 2) return null
  const limits = bytesPerSecond.filter((limit) => limit !== null)
  const most = (values: readonly number[]) => Math.max(...values)
  return (
    <section class="panel" aria-label={`Curves of store ${storeId}`}>
      <h2>
        Store {storeId} since {momentText(times[0]! * 1000)}
      </h2>
      <StepCurve
        title="What clients may write"
        summary={
          limits.length === 0
            ? 'There was no limit.'
            : `The lowest limit was ${bytesText(Math.min(...limits))} a second.`
        }
        times={times}
        values={bytesPerSecond}
        textOf={(value) => `${bytesText(value)}/s`}
      />
      <StepCurve
        title="Left to compact"
        summary={`At most ${bytesText(most(pendingBytes))}.`}
        times={times}
        values={pendingBytes}
        textOf={bytesText}
      />
      <StepCurve
        title="Files at level 0"
        summary={`At most ${most(level0Files)}.`}
        times={times}
        values={level0Files}
        textOf={String}
      />
    </section>
  )
}

function Steps({ flow: { steps }, storeId }: StoreFlow) {
  const shown = steps
    .map((step, index) => ({ ...step, index }))
    .slice(-maxShownCount)
    .reverse()
  return (
    <section class="panel" aria-label={`Steps of store ${storeId}`}>
      <h2>Steps of store {storeId} and their causes</h2>
      <Table
        caption="What flow control has done, the newest first"
        columns={[
          { title: 'Time', cell: ({ time }) => momentText(Date.parse(time)) },
          { title: 'Step', cell: ({ action }) => action },
          { title: 'Cause', cell: ({ cause }) => cause },
          { title: 'Column family', cell: ({ column_family }) => column_family },
          { title: 'Limit from then on', cell: limitText },
          {
            title: 'What ran then',
            cell: ({ time }) => <ProfileLink storeId={storeId} from={Date.parse(time)} to={Date.parse(time) + 1} />,
          },
        ]}
        rows={shown}
        keyOf={({ index }) => index}
        empty="Flow control had nothing to do since the store was started: clients write at full speed."
      />
    </section>
  )
}
