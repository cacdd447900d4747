import { db, greeting } from '../../lib/db.js'

export async function GET() {
  return Response.json({ greeting, visits: await db.increment(['visits']) })
}
