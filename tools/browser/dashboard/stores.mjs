// Every store of the cluster is on the page.
export default async function visitStores({ open, page, cluster, fail }) {
  await open('?page=stores')
  const rows = page.getByRole('table', { name: 'Stores of the cluster' }).locator('tbody tr')
  await rows.nth(cluster.stores.length - 1).waitFor()
  if ((await rows.count()) !== cluster.stores.length) fail(`${await rows.count()} stores are shown`)
}
