package revision

import (
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// API is the API version and keyspace that a client uses.
type API struct {
	// Version is the server's API version.
	Version kvrpcpb.APIVersion
	// Keyspace is a name. In V2, "" means the keyspace DEFAULT; other versions have none.
	Keyspace string
}

// ParseAPI accepts v1, v1ttl or v2, and the name of a keyspace.
func ParseAPI(version, keyspace string) (API, error) {
	versions := map[string]kvrpcpb.APIVersion{
		"v1":    kvrpcpb.APIVersion_V1,
		"v1ttl": kvrpcpb.APIVersion_V1TTL,
		"v2":    kvrpcpb.APIVersion_V2,
	}
	known, ok := versions[version]
	if !ok {
		return API{}, fmt.Errorf("unknown API version %q: v1, v1ttl, v2", version)
	}
	if keyspace != "" && known != kvrpcpb.APIVersion_V2 {
		return API{}, fmt.Errorf("there are no keyspaces in %s", version)
	}
	return API{Version: known, Keyspace: keyspace}, nil
}

// ClientVersion is what a client sends in its requests. Servers of V1TTL expect V1.
func (a API) ClientVersion() kvrpcpb.APIVersion {
	if a.Version == kvrpcpb.APIVersion_V2 {
		return kvrpcpb.APIVersion_V2
	}
	return kvrpcpb.APIVersion_V1
}

// HasTTL reports whether raw values can expire.
func (a API) HasTTL() bool { return a.Version != kvrpcpb.APIVersion_V1 }
