import { createHash, randomBytes, randomUUID, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import type { Database } from '@stratakv/kv'
import { z } from 'zod'

const userSchema = z.object({ email: z.email(), salt: z.string(), passwordHash: z.string() })
const hashPassword = promisify<string, string, number, Buffer>(scrypt)
/** Only the hash of a token is stored, so that a copy of the database does not let anyone log in. */
const hashToken = (token: string) => createHash('sha256').update(token).digest()

export function createAccounts(db: Database, sessionTtlMs: number) {
  const users = db.subspace(['users'], { schema: userSchema })
  const userIdByEmail = db.subspace<string, [email: string]>(['users-by-email'])
  const sessions = db.subspace<string, [tokenHash: Uint8Array]>(['sessions'])
  const sessionsByUser = db.subspace<true, [userId: string, tokenHash: Uint8Array]>(['sessions-by-user'])

  return {
    /** Returns the new user's ID, or `undefined` if the address is taken. */
    async signUp(email: string, password: string): Promise<string | undefined> {
      const [id, salt] = [randomUUID(), randomUUID()]
      const passwordHash = (await hashPassword(password, salt, 32)).toString('hex')
      return db.transaction(async (tx) => {
        // Of two concurrent sign-ups, one conflicts on the index key, runs again, and then finds it.
        if ((await tx.in(userIdByEmail).get([email])) !== undefined) return undefined
        tx.in(userIdByEmail).set([email], id)
        tx.in(users).set([id], { email, salt, passwordHash })
        return id
      })
    },

    /** Returns a session token, or `undefined` if the credentials are wrong. */
    async logIn(email: string, password: string): Promise<string | undefined> {
      const id = await userIdByEmail.get([email])
      const user = id === undefined ? undefined : await users.get([id])
      if (id === undefined || user === undefined) return undefined
      const hash = await hashPassword(password, user.salt, 32)
      if (!timingSafeEqual(hash, Buffer.from(user.passwordHash, 'hex'))) return undefined
      const token = randomBytes(32).toString('base64url')
      await db.transaction((tx) => {
        tx.in(sessions).set([hashToken(token)], id, { ttlMs: sessionTtlMs })
        tx.in(sessionsByUser).set([id, hashToken(token)], true, { ttlMs: sessionTtlMs })
      })
      return token
    },

    userIdOf: (token: string) => sessions.get([hashToken(token)]),

    /** Ends all sessions of a user, and returns their number. */
    logOutEverywhere: (userId: string) =>
      sessionsByUser.transaction(async (tx) => {
        let count = 0
        for await (const { key } of tx.list([userId])) {
          tx.delete(key)
          tx.in(sessions).delete([key[1]])
          count++
        }
        return count
      }),
  }
}
