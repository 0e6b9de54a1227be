admin-access = Acceso
admin-action = Acción
admin-add-alert = Añadir destino
admin-add-token = Crear token
admin-add-user = Añadir usuario
admin-alert-saved = Guardado. Se está enviando un mensaje de prueba.
admin-alerts = Alertas
admin-approvals = Aprobaciones
admin-audit = Auditoría
admin-bad-email = Escriba una dirección como nombre@example.com.
admin-bad-name = Use solo a–z, dígitos y { $characters }
admin-bad-password = Escriba de 12 a 256 caracteres.
admin-days = Validez en días
admin-done = Listo
admin-email = Correo
admin-expires = Caduca: { $time }
admin-from = Dirección del remitente
admin-limit = Registros que una persona puede cambiar a la vez
admin-limit-hint = Un cambio mayor, como una nueva tarifa, espera a una segunda persona. Déjelo vacío para desactivarlo.
admin-name = Nombre
admin-no-alerts = Añada un destino para recibir avisos de cortes y días incompletos.
admin-no-scope = Elija al menos una opción.
admin-no-users = Aún no hay usuarios. Añádase primero como administrador.
admin-password-hint = Al menos 12 caracteres.
admin-port = Puerto
admin-program = Nombre del programa
admin-rebuild = Reconstruir los informes
admin-rebuild-hint = Recalcula los informes de «{ $scope }» a partir de los diarios de caja. Estarán incompletos hasta que termine.
admin-rebuilding = Se están reconstruyendo los informes.
admin-regional-admin = Un administrador siempre tiene acceso a todas las tiendas.
admin-remove = Eliminar
admin-remove-title = ¿Eliminar { $name }?
admin-remove-warning = Se aplica de inmediato y no se puede deshacer.
admin-removed = Eliminado.
admin-role = Rol
admin-role-hint = Cada rol amplía el anterior: informes; costes y cambios; recibos, clientes, personal y tiendas.
admin-saved = Guardado.
admin-scope-journals = Leer recibos y clientes
admin-scope-metrics = Leer métricas
admin-scope-publish = Publicar cambios
admin-scope-read = Leer totales y estado
admin-scope-stores = Gestionar tiendas
admin-security = Cifrado
admin-send-to = Enviar a
admin-send-to-hint = Separe las direcciones con comas.
admin-server = Servidor de correo
admin-session = Usuario conectado
admin-shown-once = Solo se muestra una vez. Manténgalo en secreto.
admin-time = Hora
admin-token-hint = El programa lo envía como token Bearer.
admin-tokens = Tokens
admin-totp-hint = Escanee esto con la aplicación de autenticación del usuario o escriba en ella la clave.
admin-totp-title = Configurar el acceso de { $name }
admin-unencrypted = Ninguno
admin-user = Usuario
admin-users = Usuarios
admin-webhook-hint = El receptor comprueba la firma de cada mensaje con este secreto.

allocation-days = Días de cobertura
allocation-empty = Ninguna tienda necesita nada de este almacén.
allocation-hint = Cada tienda recibe lo suficiente para estos días según sus ventas, contando lo que tiene y lo que está en camino.
allocation-request = Solicitar estos traspasos
allocation-requested = Se han solicitado los traspasos.
allocation-warehouse = Enviar desde
chain-alert-clock = El reloj de una caja está mal
chain-alert-customers = Una caja ha modificado un número inusual de clientes
chain-alert-disk = El disco de una caja está lleno o falla
chain-alert-journal = Una caja envió datos dañados o contradictorios
chain-alert-publication = Un cambio no se ha aplicado
chain-alert-repudiation = Una caja robada ha cargado tarjetas regalo o puntos
chain-all-closed = Todas las tiendas están cerradas.
chain-all-reporting =
    { $count ->
        [one] { $count } tienda está conectada.
       *[other] Las { $count } tiendas abiertas están conectadas.
    }
chain-approve = Un cambio de { $author } necesita aprobación
chain-change = Variación
chain-exceptions =
    { $count ->
        [one] { $count } problema abierto en { $stores }
       *[other] { $count } problemas abiertos en { $stores }
    }
chain-exceptions-note = Un gerente los resuelve en la tienda
chain-incomplete = El día de ayer está incompleto en { $stores }
chain-many-offline = { $count } tiendas están sin conexión
chain-margin = Margen
chain-missing-lag = Algunos datos recibidos aún no están en los informes.
chain-missing-lane = Pueden faltar ventas de la caja { $lane } de { $store }.
chain-missing-stores = Pueden faltar ventas de { $count } tiendas.
chain-net = Ventas netas
chain-never-reported = { $store } aún no ha enviado datos
chain-offline = { $store } está sin conexión desde { $time }
chain-offline-note = Sus ventas llegarán cuando se reconecte
chain-outage =
    { $count ->
        [one] { $store } siguió vendiendo sin conexión de { $from } a { $until }. Ha llegado { $count } venta.
       *[other] { $store } siguió vendiendo sin conexión de { $from } a { $until }. Han llegado { $count } ventas.
    }
chain-part = { $part } de { $count }
chain-regions = Regiones
chain-reporting = Tiendas conectadas: { $connected } de { $count }.
chain-reporting-column = Conectadas
chain-yesterday = Ayer está completo en { $count }.
chain-yesterday-all = El día de ayer está completo.
chain-yesterday-none = El día de ayer está incompleto.
chain-yesterday-unknown = Se está comprobando el día de ayer.

day-closed = Cerrado
day-complete = Completo
day-damaged = La caja { $lane } envió datos dañados o contradictorios.
day-gap = Pueden faltar ventas de la caja { $lane }.
day-missing = Falta
day-no-report = La caja { $lane } tiene recibos sin informe Z.
day-not-closed = La caja { $lane } no ha cerrado el día.
day-not-over = El día no ha terminado.
day-partial = Parcial
day-store-unheard = La tienda no ha enviado datos desde el final del día.
day-wrong-report = Los recibos de la caja { $lane } no cuadran con su informe Z.

publishing-after = Después
publishing-and-more = { $change } y { $count } más
publishing-applied = Recibido
publishing-approve = Aprobar y publicar
publishing-approved-by = Aprobado por { $name }.
publishing-before = Antes
publishing-catch-up = Valores actuales para una tienda
publishing-arrival = Artículos de otra tienda
publishing-change = Cambio
publishing-changes = Cambios
publishing-decline = Rechazar
publishing-declined = El cambio no se publicará.
publishing-repeated = Algunos artículos o valores se mantienen, porque publicaciones posteriores los repiten: { $numbers }. Retírelas también, o introduzca los valores que desee.
publishing-differing = Tiendas que mantienen otro valor ({ $count }): { $stores }.
publishing-differs = Mantiene otro valor
publishing-awaiting-labels = A la espera de etiquetas de estante
publishing-history = Historial
publishing-in-effect = En vigor
publishing-kept-own = cambiado en la tienda
publishing-kept-published = publicado para { $scope }
publishing-limit =
    { $count ->
        [one] Aprobación para más de { $count } registro
       *[other] Aprobación para más de { $count } registros
    }
publishing-narrower = Para regiones y tiendas concretas
publishing-needs-approval = Se publicará cuando lo apruebe otra persona.
publishing-no-limit = Los cambios no necesitan aprobación
publishing-none = Cambie un artículo, una promoción o un ajuste y siga aquí su llegada a las tiendas.
publishing-number = N.º
publishing-pending = Pendiente
publishing-progress =
    { $count ->
        [one] { $part } de { $count } tienda
       *[other] { $part } de { $count } tiendas
    }
publishing-published-to =
    { $count ->
        [one] Publicado en { $count } tienda.
       *[other] Publicado en { $count } tiendas.
    }
publishing-records =
    { $count ->
        [one] { $count } registro
       *[other] { $count } registros
    }
publishing-rejected = No se pudo aplicar todo
publishing-replaced = Sustituido
publishing-rolling-out = Distribución
publishing-scheduled = Programado
publishing-scheduled-for =
    { $count ->
        [one] Programado para { $count } tienda.
       *[other] Programado para { $count } tiendas.
    }
publishing-starts = Empieza: { $time }
publishing-unchanged = No hay cambios.
adoption-title = Añadidos en una tienda
adoption-open = Abrir
adoption-adopt = Añadir a todas las tiendas
adoption-more = Hay más. Búsquelos o elija una tienda.
adoption-done = Añadido a todas las tiendas.
publishing-waiting = Pendiente de aprobación
publishing-withdraw = Retirar
publishing-withdrawal = Retirada: { $change }
publishing-withdrawn = Retirado

sign-in-bad-link = Este enlace ha caducado o se abrió en otro equipo.
sign-in-button = Iniciar sesión
sign-in-code = Código
sign-in-code-hint = Los seis dígitos de su aplicación de autenticación.
sign-in-first = Para crear la primera cuenta, ejecute en el servidor:
sign-in-name = Nombre de usuario
sign-in-password = Contraseña
sign-in-refused = El nombre, la contraseña o el código no es correcto. Pruebe con un código nuevo. Tras cinco fallos, espere hasta 15 minutos.
sign-in-title = Iniciar sesión en la central

stores-add = Añadir tienda
stores-all = Todas
stores-changed-customers = Una caja hizo { $detail } cambios en clientes en una hora. Al deshacer se restauran sus datos, salvo los de clientes borrados.
stores-choose = Elegir una tienda o región
stores-code-hint = El código sirve una vez, hasta { $time }. En una caja de la tienda, abra Encargado › Central y escanéelo o péguelo.
stores-code-title = Código de alta para { $store }
stores-complete-hint = Un día está completo cuando todas las cajas lo han cerrado, no falta nada y los recibos cuadran con los informes Z.
stores-count =
    { $count ->
        [one] { $count } tienda
       *[other] { $count } tiendas
    }
stores-create-code = Crear código
stores-day = Día
stores-days = Días completos de { $count }
stores-decision = Decisión
stores-enrollment = Alta
stores-incomplete = Ayer incompleto
stores-lane-off = Apagada
stores-lane-on = En marcha
stores-last-contact = Último contacto
stores-last-day = Último día mostrado
stores-name = Nombre de la tienda
stores-new = Nueva
stores-new-code = Nuevo código de alta
stores-no-problems = La tienda no ha comunicado ningún problema.
stores-no-region = Sin región
stores-none = Aún no hay tiendas. Añada una para ver sus ventas.
stores-offline = Sin conexión
stores-open = Abierta
stores-open-pages = Ver esta tienda
stores-outage = Sin contacto de { $from } a { $until }
stores-problem = Problema
stores-problem-open = Pendiente
stores-problems = Problemas abiertos
stores-region = Región
stores-region-hint = Opcional. La tienda recibe lo que se publica para su región.
stores-repudiated = Una caja robada cargó estos importes en tarjetas regalo (…) y en puntos de clientes (#). No los acepte: { $detail }
stores-reverted = Cambios deshechos: { $count }
stores-revoke = Revocar el acceso
stores-revoke-hint = Escriba «{ $store }» para confirmar.
stores-revoke-mismatch = El nombre no coincide.
stores-revoke-warning = No se puede deshacer. Las cajas actuales no podrán volver a conectarse a la central. Las ventas anteriores se conservan.
stores-revoked = { $store } ya no tiene acceso.
stores-search = Tienda o región
stores-selling = Vendiendo
stores-status = Estado
stores-store = Tienda
stores-unsent = Ventas sin enviar
