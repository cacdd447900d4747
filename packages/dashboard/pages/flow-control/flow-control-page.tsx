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
    <Panel title="Current write limits" data={flows}>
      {(answers) => (
        <>
          <SilentStores answers={answers} />
          <Table
            caption='Write limit and compaction backlog per store'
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
              { title: 'Pending compaction bytes', cell: ({ flow }) => bytesText(pendingBytesOf(flow.debts)), isNumber: true },
              { title: 'L0 files', cell: ({ flow }) => level0FilesOf(flow.debts), isNumber: true },
            ]}
            rows={answers.flatMap(({ storeId, value }) => (value === undefined ? [] : [{ storeId, flow: value }]))}
            keyOf={({ storeId }) => storeId}
            empty="No store responded."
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

/** @param at when `flow` was received, in Unix milliseconds */
function Curves({ flow, storeId, at }: StoreFlow & { readonly at: number }) {
  const { times, bytesPerSecond, pendingBytes, level0Files } = useMemo(() => flowCurves(flow, at), [flow, at])
  if (times.length < 2) return null
  const limits = bytesPerSecond.filter((limit) => limit !== null)
  const most = (values: readonly number[]) => Math.max(...values)
  return (
    <section class="panel" aria-label={`Charts of store ${storeId}`}>
      <h2>
        Store {storeId} since {momentText(times[0]! * 1000)}
      </h2>
      <StepCurve
        title="Write limit"
        summary={
          limits.length === 0
            ? 'There was no limit.'
            : `The lowest limit was ${bytesText(Math.min(...limits))}/s.`
        }
        times={times}
        values={bytesPerSecond}
        textOf={(value) => `${bytesText(value)}/s`}
      />
      <StepCurve
        title="Pending compaction bytes"
        summary={`At most ${bytesText(most(pendingBytes))}.`}
        times={times}
        values={pendingBytes}
        textOf={bytesText}
      />
      <StepCurve
        title="L0 files"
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
    <section class="panel" aria-label={`Flow control events of store ${storeId}`}>
      <h2>Flow control events of store {storeId}</h2>
      <Table
        caption='Flow control events, newest first'
        columns={[
          { title: 'Time', cell: ({ time }) => momentText(Date.parse(time)) },
          { title: 'Action', cell: ({ action }) => action },
          { title: 'Cause', cell: ({ cause }) => cause },
          { title: 'Column family', cell: ({ column_family }) => column_family },
          { title: 'New limit', cell: limitText },
          {
            title: 'Profile',
            cell: ({ time }) => <ProfileLink storeId={storeId} from={Date.parse(time)} to={Date.parse(time) + 1} />,
          },
        ]}
        rows={shown}
        keyOf={({ index }) => index}
        empty='No flow control events since the store started: writes are not throttled.'
      />
    </section>
  )
}
