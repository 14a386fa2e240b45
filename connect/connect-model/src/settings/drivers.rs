//! The parameters of the JDBC drivers for MySQL (5.1 to 9), MariaDB and PostgreSQL, which connectors pass on in Java. The kinds are
//! model-labelled. A name that ends with `*` covers all that begin so.

/// They tune or observe the driver.
const TUNING: &str = "adaptiveFetch* allowMultiQueries alwaysSendSetIsolation assumeMinServerVersion autoClosePStmtStreams \
    autoGenerateTestcaseScript autoReconnect* autoSlowLog binaryTransfer* blobSendChunkSize cacheCallableStmts cachePrepStmts \
    cacheResultSetMetadata cacheServerConfiguration callableStmtCacheSize cancelSignalTimeout cleanupSavepoints connectionAttributes \
    databaseMetadataCacheFields* defaultFetchSize defaultRowFetchSize disablePipeline dontTrackOpenResources dumpQueriesOnException \
    elideSetAutoCommits enablePacketDebug enableQueryTimeouts explainSlowQueries gatherPerfMetrics groupStartupParameters \
    includeInnodbStatus* includeThread* initialTimeout interactiveClient largeRowSizeThreshold logger* logSlowQueries \
    logUnclosedConnections logXaCommands maintainTimeStats maxAllowedPacket maxIdleTime maxPoolSize maxQuerySizeToLog maxReconnects \
    maxSendBufferSize metadataCacheSize minPoolSize netTimeoutForStreamingResults openTelemetry packetDebugBufferSize pool* \
    preferQueryMode preparedStatementCache* prepareThreshold prepStmtCache* profileSQL receiveBufferSize reconnectAtTxEnd \
    registerJmxPool reportMetricsIntervalMillis resultSetSizeThreshold rewriteBatched* sendBufferSize slowQueryThreshold* tcp* \
    traceProtocol useBulkStmts* useCompression useCursorFetch useInformationSchema useLocal* \
    useNanosForElapsedTime useReadAheadInput useResetConnection useServerPrepStmts useUnbufferedInput useUsageAdvisor";

/// They can change values, the server, the session or its security. So can all names with one of the [`PARTS`].
const SIGNIFICANT: &str = "address allow* applicationName auto* blank* blobsAreStrings channelBinding clientInfoProvider clob* \
    compensate* connectionCollation connectTimeout continueBatchOnError createDatabaseIfNotExist currentSchema database* dbname \
    detectCustomCollations disable* dnsSrv dontCheck* empty* emulate* enableEscapeProcessing escape* failOver* fips* functions* galera* \
    gen* geometry* get* ha.* hide* hold* host* idTokenFile ignoreNonTxTables initSql jaas* jdbcCompliant* ldap* loadBalance* local* \
    locator* loginTimeout logServerErrorDetail max* noAccess* noDatetime* noTimezone* null* oci* old* options override* padCharsWithSpace paranoid path pedantic \
    permit* pg* pin* pipe populate* port preserveInstants priority processEscape* profiler* properties* protocol* quer* quote* read* \
    replication* resourceId retriesAllDown return* rollback* scroll* seconds* selfDestruct* sendFractional* server* service* session* \
    sock* sspi* strict* stringtype targetServerType tinyInt1isBit track* transaction* transformed* treat* type ultraDevHack \
    unknownLength use* uuid* xdevapi.* xml* yearIsDateType zeroDate*";
const PARTS: &str = "auth cert credential encoding gss interceptor kerberos keystore charsetmapping characterset passw ssl tls trust zone";

/// What a parameter does in Java.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DriverParameter {
    /// It changes no record.
    Tuning,
    /// It can change records or security.
    Significant,
    /// No driver has it.
    Unknown,
}

impl DriverParameter {
    /// Case does not count.
    pub fn of(name: &str) -> Self {
        let is_meant = |word: &str| match word.strip_suffix('*') {
            Some(start) => name.get(..start.len()).is_some_and(|own| own.eq_ignore_ascii_case(start)),
            None => name.eq_ignore_ascii_case(word),
        };
        let lower = name.to_ascii_lowercase();
        if TUNING.split(' ').any(is_meant) {
            Self::Tuning
        } else if SIGNIFICANT.split(' ').any(is_meant) || PARTS.split(' ').any(|part| lower.contains(part)) {
            Self::Significant
        } else {
            Self::Unknown
        }
    }
}
