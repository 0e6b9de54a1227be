accounting-account = Cuenta
accounting-account-hint = Se usa para «{ $key }». Vacíe un campo para restaurar su valor predeterminado.
accounting-accounts = Cuentas
accounting-accounts-hint = Ajuste estas cuentas a su plan contable. Para un solo departamento o impuesto, elija su línea en el asiento de un día.
accounting-as-of = Al final del
accounting-balanced = Debe = haber
accounting-bottle-deposits = Envases
accounting-cards = Pagos con tarjeta sin conexión
accounting-closed = Cerrado
accounting-credit = Haber
accounting-currencies = Estas tiendas usan monedas distintas. Elija una tienda o región, o exporte en CSV.
accounting-dates = Fechas para QuickBooks Online y Xero
accounting-debit = Debe
accounting-deposits = Anticipos
accounting-empty = No hay asientos en este mes.
accounting-entries = Asientos
accounting-export = Exportar { $month }
accounting-gift-cards = Tarjetas regalo
accounting-hint = El archivo tiene un asiento cuadrado por cada día cerrado. Nunca cambia: los tickets tardíos tienen su propio asiento.
accounting-include-open = Incluir los días sin cerrar
accounting-key = Se usa para
accounting-liabilities = Pasivos
accounting-name-hint = QuickBooks Online identifica la cuenta por su nombre.
accounting-next-close = Un cambio se aplica a la exportación de la central tras el próximo cierre de la tienda.
accounting-number = Número
accounting-number-hint = Xero identifica la cuenta por su número.
accounting-open = Sin cerrar
accounting-open-hint = Sus asientos aún pueden cambiar.
accounting-owed = Adeudado a clientes
accounting-points = Puntos de fidelidad
accounting-saved = Se guardaron las cuentas.
accounting-store-credit = Saldo a favor
accounting-supplement = Complemento
accounting-total = Total
accounting-xero-hint = El nombre de un tipo del 0 %. Por defecto, «Tax Exempt».
accounting-xero-rate = Tipo impositivo en Xero

attention-all = Ver todo
attention-at-stake = En juego
attention-corrected = Corregido
attention-costs =
    { $count ->
        [one] Subió el coste de { $count } artículo
       *[other] Subió el coste de { $count } artículos
    }
attention-costs-detail = Unos { $loss } menos de beneficio al mes
attention-decided = Se registró su decisión.
attention-details = Detalles
attention-low =
    { $count ->
        [one] { $count } artículo se está agotando
       *[other] { $count } artículos se están agotando
    }
attention-low-detail = Unos { $sales } en ventas por semana
attention-no-issue = Sin problema
attention-none = Nada requiere atención
attention-over = Sobran { $difference } en la caja { $lane }
attention-reviewed = Marcar como revisado
attention-short = Faltan { $difference } en la caja { $lane }
attention-written-off = Dado por perdido

backup-head-office = Central
backup-help = Para elegir el destino o ver la clave de recuperación, abra Más › Encargado › Copias en una caja.
backup-last = Última copia: { $when }
backup-none = Aún sin copia
backup-overdue = La tienda lleva más de tres días sin copia de seguridad. En una caja, abra Más › Encargado › Copias.
backup-title = Copia de seguridad

calendar-day = { $day } { $month }
calendar-months = enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre
calendar-short-months = ene feb mar abr may jun jul ago sept oct nov dic
calendar-weekdays = lunes martes miércoles jueves viernes sábado domingo

customers-amount = Importe
customers-bad-number = Use letras, cifras y guiones, sin números de tarjeta bancaria.
customers-balance = Saldo
customers-basic = Básico
customers-birthday = Cumpleaños
customers-birthday-hint = Mes y día, por ejemplo 04-27.
customers-closing = Saldo pendiente
customers-not-listed = Algunos cargos o pagos, como los de otras tiendas, no figuran aquí. El importe pendiente hoy es { $owed }.
customers-consent = Consentimiento comercial
customers-consent-hint = Por ejemplo: email sms
customers-contracts = Contratos
customers-date = Fecha
customers-details = Datos
customers-edit = Editar
customers-email = Correo
customers-employee = Empleado
customers-erase = Borrar cliente
customers-erase-one = Borrar el cliente { $number }
customers-erase-warning = Se borrarán los datos, puntos y saldo de { $name } en todas las tiendas. Los recibos solo conservan el número. No se puede deshacer.
customers-erased = Cliente borrado.
customers-exempt-until = Exento hasta
customers-exemption = Certificado de exención
customers-export = Exportar datos
customers-export-list = Exportar la lista de clientes
customers-export-one = Exportar los datos del cliente { $number }
customers-export-warning = El archivo contiene datos personales. Protéjalo y elimínelo al terminar.
customers-gift-balance = La tarjeta terminada en { $digits } tiene { $amount }.
customers-gift-card = Saldo de tarjeta regalo
customers-gift-check = Consultar saldo
customers-gift-number = Número de la tarjeta
customers-gift-unknown = Ninguna tarjeta regalo tiene este número.
customers-gold = Oro
customers-groups = Grupos
customers-merge = Fusionar un duplicado
customers-merge-hint = Busque el duplicado de { $name }.
customers-merge-warning = Las compras, puntos y saldo de { $from } pasan a { $into }. Ambas tarjetas siguen valiendo. No se puede deshacer.
customers-merged = Clientes fusionados.
customers-name = Nombre
customers-new = Nuevo cliente
customers-no-charges = No hay movimientos en este periodo.
customers-none = No se encontraron clientes.
customers-note = Nota
customers-number = Número de cliente
customers-number-hint = Escanee su tarjeta de fidelidad o déjelo vacío.
customers-on-account = Puede comprar a cuenta
customers-opening = Saldo inicial
customers-owed = Deuda en cuenta
customers-phone = Teléfono
customers-print = Imprimir
customers-purchases = Compras
customers-receipt = Recibo
customers-saved = Cliente guardado.
customers-search = Nombre, teléfono, correo o número
customers-silver = Plata
customers-spent = Gasto total
customers-statement = Extracto de cuenta
customers-terms = Precios y pago
customers-tier = Nivel
customers-undo-expired = Los datos anteriores ya no están disponibles. Edite el cliente.
customers-words-hint = Separe los nombres con espacios.
customers-yes = Sí

error-approval = Aprobar en una caja
error-approval-hint = Un gerente debe abrir Back office en una caja y escribir este código. Esta página continuará automáticamente.
error-forbidden = Sin acceso
error-forbidden-hint = Su rol no lo permite. Consulte a un gerente.
error-invalid = No se pudo completar
error-invalid-hint = No se cambió nada.
error-question = ¿Es correcto?
error-question-hint = Todavía no se ha guardado nada.
form-save-anyway = Guardar de todos modos
error-not-found = No encontrado
error-not-found-hint = Esta página o este registro no existe. Revise la dirección o vuelva a buscar.
error-reconnecting = Reconectando… Sus datos se conservan.
error-retry = Reintentar
error-too-large = El formulario o el archivo es demasiado grande y no se cambió nada. Divídalo en partes de menos de { $count } kB.
error-unavailable = No disponible por ahora
error-unavailable-hint = No se pudo completar la solicitud. Inténtelo de nuevo en un momento. Un cambio enviado dos veces cuenta solo una.

form-apply = Aplicar
form-back = Volver
form-bad-amount = Escriba un importe, por ejemplo { $example }.
form-bad-date = Escriba una fecha, por ejemplo { $example }.
form-bad-integer = Escriba un número entero entre { $min } y { $max }.
form-bad-quantity = Escriba una cantidad, por ejemplo { $example }.
form-bad-text = Escriba una línea de { $max } caracteres como máximo.
form-cancel = Cancelar
form-close = Cerrar
form-continue = Continuar
form-required = Complete este campo.
form-save = Guardar

items-active = Activo
items-add-variant = Añadir variante
items-after = Después
items-age = Edad mínima
items-all-departments = Todas las secciones
items-archive = Archivar
items-archived = Archivado
items-archived-note = El artículo { $name } está archivado. Se puede devolver, pero no vender.
items-ask-serial = Pedir el número de serie
items-attributes = Atributos para promociones
items-bad-choice = Elija una de las opciones.
items-bad-percent = Escriba un porcentaje de 0 a 100.
items-bad-pick = Escanee un artículo o elija una sugerencia.
items-bad-start = Elija una fecha de los próximos dos años.
items-before = Antes
items-brand = Marca
items-bulk = Cambio masivo
items-bulk-apply =
    { $count ->
        [one] Cambiar { $count } artículo
       *[other] Cambiar { $count } artículos
    }
items-bulk-department = Cambiar de sección
items-bulk-minimum = Fijar el stock mínimo
items-bulk-percent-down = Bajar los precios un porcentaje
items-bulk-percent-up = Subir los precios un porcentaje
items-bulk-price-down = Bajar los precios un importe
items-bulk-price-up = Subir los precios un importe
items-bulk-saved =
    { $count ->
        [one] Se cambió { $count } artículo.
       *[other] Se cambiaron { $count } artículos.
    }
items-bulk-scheduled =
    { $count ->
        [one] { $count } artículo cambiará { $from }.
       *[other] { $count } artículos cambiarán { $from }.
    }
items-bulk-set-price = Fijar un mismo precio
items-bulk-skipped = Artículos excluidos: { $count }. No cambian las tarjetas regalo, los envases ni los precios libres, fraccionarios o demasiado bajos.
items-bulk-tax = Cambiar el impuesto
items-by-lot = Controlar el stock por lote
items-cancel-change =
    { $count ->
        [one] Cancelar para { $count } artículo
       *[other] Cancelar para { $count } artículos
    }
items-change = Cambio
items-change-price = Cambiar precio
items-change-selected = Cambiar los artículos seleccionados
items-changes-from = Cambia { $from }
items-codes = Códigos de barras
items-codes-hint = Un código de barras o PLU por línea. Opcional.
items-cost = Coste
items-cost-hint = Se actualiza con las entregas.
items-cost-rose = El coste subió de { $old } a { $new } con una entrega reciente.
items-date = Fecha de inicio
items-days =
    { $count ->
        [one] { $count } día
       *[other] { $count } días
    }
items-department = Sección
items-department-new = Nueva sección
items-department-rename = Renombrar sección
items-departments = Secciones
items-deposit = Depósito de envase
items-details = Detalles
items-earns-less = Con el mismo volumen, gana { $amount } menos cada cuatro semanas.
items-earns-more = Con el mismo volumen, gana { $amount } más cada cuatro semanas.
items-edit = Editar artículo
items-ending = Terminación del precio
items-ending-option = Termina en { $digits }, como { $example }
items-export = Exportar
items-favorites = Favoritos
items-fee = Cargo o servicio sin stock
items-floor = Precio mínimo
items-from-day = desde el { $day }
items-from-tomorrow = desde mañana
items-gift-card = Tarjeta regalo
items-history = Historial
items-import = Importar
items-import-changed = Modificados
items-import-changes = Cambios
items-import-clears =
    { $count ->
        [one] «{ $field }» se borrará en { $count } artículo.
       *[other] «{ $field }» se borrará en { $count } artículos.
    }
items-import-columns = Columnas del archivo
items-import-confirm = Importar estos cambios
items-import-counts = El stock del archivo se registra como un recuento, que no se puede deshacer.
items-import-dated = El archivo tiene fechas de inicio. Ignore esa columna abajo y elija una fecha arriba.
items-import-file = Archivo CSV o Excel
items-import-first = Los primeros { $max }
items-import-hint = Use una exportación de Lanemesh, Square, Shopify o Lightspeed, o una hoja con las columnas name, price y barcode. Nada cambia hasta que confirme la vista previa.
items-import-ignore = Ignorar
items-import-new = Nuevos
items-import-no-counts = El stock solo se importa de inmediato y en una tienda. Ignore abajo la columna de stock.
items-import-skipped = Filas omitidas
items-import-stock = Stock o coste
items-import-title = Importar artículos
items-import-too-large = El archivo tiene demasiadas filas. Divídalo.
items-import-unchanged = Sin cambios
items-import-unknown = No reconocida
items-import-working = Leyendo el archivo…
items-imported = Importación completada. Nuevos: { $new }, modificados: { $changed }.
items-item = Artículo
items-label-code = Código de la etiqueta
items-label-learned = Guardado. Esta etiqueta vende el artículo con el código { $code }.
items-label-price = Importe de la etiqueta
items-label-unclear = Este código no contiene claramente ese importe o peso. Revíselos o pruebe una etiqueta con otro importe.
items-label-weight = Peso en kg (opcional)
items-label-pounds = Peso en lb (opcional)
items-labels = Etiquetas de balanza
items-labels-hint = Imprima una etiqueta en la balanza, escriba sus datos y escanéela. Hágalo con cada tipo de etiqueta: las cajas solo leerán esos tipos.
items-lasts = Cobertura
items-margin = Margen
items-min-stock = Stock mínimo
items-min-stock-hint = En este nivel, el artículo figura con stock bajo. Opcional.
items-more-options = Más opciones
items-name = Nombre
items-new = Nuevo artículo
items-new-price = Nuevo precio
items-no-changes = No cambiaría nada.
items-no-match = Ningún artículo coincide.
items-no-rounding = Cualquiera
items-none = Aún no hay artículos. Añada uno o importe un archivo.
items-not-returnable = No admite devolución
items-now = Ahora
items-number = Referencia
items-on-hand = En stock
items-open-price = El precio se introduce en caja
items-option = Opción { $number }
items-option-values = Valores de la opción { $number }
items-options-hint = Nombre cada opción, como Talla, y enumere sus valores, como S, M, L. Cada combinación tiene su precio, su código de barras y sus existencias.
items-over-a-year = Más de un año
items-pending-price = { $name } tiene un precio programado que este cambio no reemplazaría. Cancélelo o espere a que empiece. Para un precio temporal, use una promoción.
items-photo = Foto
items-photo-add = Añadir foto
items-photo-bad = No se puede usar este archivo. Elija una foto JPEG o PNG.
items-photo-change = Cambiar foto
items-photo-remove = Quitar foto
items-pick-date = Fecha
items-piece = Unidad
items-preview = Vista previa
items-price = Precio
items-price-link = { $price }, cambiar el precio de { $name }
items-price-saved = El precio de { $name } es ahora { $price }.
items-price-scheduled = El precio de { $name } será { $price } { $from }.
items-product = Artículo con variantes
items-range = { $first }–{ $last } de { $total }
items-remove = Quitar
items-removed = Baja registrada: { $name }.
items-restore = Restaurar
items-restored = El artículo { $name } vuelve a estar a la venta.
items-same-price = Este ya es el precio. Para un precio temporal, cree una promoción.
items-save-price = Guardar precio
items-saved = Guardado: { $name }.
items-search = Escanee o escriba un nombre o código
items-select-all = Seleccionar todos los artículos de la página
items-selected =
    { $count ->
        [one] { $count } artículo seleccionado
       *[other] { $count } artículos seleccionados
    }
items-selected-hint = Para cambiar menos artículos, filtre primero la lista.
items-sold = Ventas en 4 semanas
items-sold-by = Unidad de venta
items-sold-out = Agotado
items-starts = Empieza
items-tab-all = Todos
items-tab-cost-up = Coste al alza
items-tab-low = Stock bajo
items-tab-no-cost = Sin coste
items-tab-not-selling = Sin ventas
items-tare = Tara en gramos
items-tax = Impuesto
items-tile-add = Añadir botón
items-tile-earlier = Mover antes
items-tile-first = Mover al principio
items-tile-later = Mover después
items-tiles = Botones de caja
items-tiles-hint = Un botón vende un artículo con un toque. De forma predeterminada, cada sección muestra sus artículos sin código de barras.
items-tiles-reset = Restablecer
items-tiles-saved = Se guardaron los botones.
items-tomorrow = Mañana
items-under-a-day = Menos de un día
items-value = Valor
items-variants = Variantes
items-was = antes { $value }

lanes-add = Añadir una caja
lanes-briefly =
    { $count ->
        [one] { $what } durante { $count } segundo ({ $from })
       *[other] { $what } durante { $count } segundos ({ $from })
    }
lanes-choose-store = Elija una tienda para ver sus cajas.
lanes-cut-off = Caja { $number } desconectada
lanes-date = Fecha
lanes-days =
    { $count ->
        [one] { $count } día
       *[other] { $count } días
    }
lanes-details = Detalles
lanes-during = en ventas durante la interrupción
lanes-fault-clock = Revise el reloj
lanes-fault-disk = Problema de almacenamiento
lanes-fault-printer = Revise la impresora
lanes-fault-stopped = No puede vender
lanes-from-to = { $what } de { $from } a { $until }
lanes-in-store = Las cajas se añaden y se dan de baja en la tienda.
lanes-minutes = Minutos
lanes-no-internet = Sin internet
lanes-no-outages = No hubo interrupciones en este periodo.
lanes-no-sales = Sin ventas en ese tiempo, no se perdió nada.
lanes-nothing-lost =
    { $count ->
        [one] { $count } venta, no se perdió nada.
       *[other] { $count } ventas, no se perdió nada.
    }
lanes-off = Apagada
lanes-on = Encendida
lanes-outages = Interrupciones
lanes-release = Versión { $release }
lanes-release-age =
    { $count ->
        [one] de hace { $count } día
       *[other] de hace { $count } días
    }
lanes-rolled-back = La versión { $release } falló y se revirtió
lanes-staged = Cambiará a la versión { $release } cuando no esté en uso
lanes-trial = Tras una actualización, puede volver a la versión anterior durante siete días de venta. Se conservan todas las ventas. Cada caja se reinicia entre ventas, cuando vuelve a su pantalla de venta.
lanes-go-back = Volver a la versión { $release }
lanes-pinned = Esta tienda está fijada en la versión { $release } y no recibe actualizaciones posteriores.
lanes-resume-updates = Reanudar las actualizaciones automáticas
lanes-running = Conectada
lanes-serving = Sirve esta página
lanes-since = { $what } desde { $from }
lanes-so-far =
    { $count ->
        [one] { $count } venta recibida hasta ahora.
       *[other] { $count } ventas recibidas hasta ahora.
    }
lanes-sold = Vendido entretanto
lanes-statement = Qué pasó
lanes-stopped = Caja { $number } fuera de servicio
lanes-store = Tienda
lanes-timeline = Cronología
lanes-unknown = Sin datos recientes
lanes-unreachable = No responde
lanes-unreplicated =
    { $count ->
        [one] { $count } venta por sincronizar
       *[other] { $count } ventas por sincronizar
    }

nav-accounting = Contabilidad
nav-admin = Administración
nav-all-lanes =
    { $count ->
        [one] { $count } caja en línea
       *[other] { $count } cajas en línea
    }
nav-all-stores = Todas las tiendas
nav-attention = Requiere atención
nav-changes = Cambios recientes
nav-close-kiosk = Volver a la caja
nav-customers = Clientes
nav-devices = Dispositivos vinculados
nav-help = Ayuda
nav-items = Artículos
nav-label = Menú principal
nav-lanes = Cajas
nav-language = Idioma
nav-more = Más
nav-promotions = Promociones
nav-publishing = Publicaciones
nav-receipts = Recibos
nav-reports = Informes
nav-scan = Escanear
nav-settings = Ajustes
nav-sign-out = Cerrar sesión
nav-skip = Ir al contenido
nav-some-lanes = { $connected } de { $count } cajas
nav-staff = Personal
nav-stock = Inventario
nav-stores = Tiendas
nav-stores-reporting = { $connected } de { $count } en línea
nav-today = Hoy

promotions-amount = Importe de descuento
promotions-as-text = Editar como texto
promotions-at-least = Cantidad mínima
promotions-bad-percent = Introduzca un porcentaje de 0 a 100.
promotions-bad-until = El último día no puede ser anterior al primero.
promotions-before-discounts = Contar el total antes de descuentos
promotions-birthday = Días en torno al cumpleaños
promotions-bonus = Puntos extra
promotions-bundle = Combo
promotions-bundle-price = O un precio para el combo
promotions-cap = Descuento máximo
promotions-code = Código del cupón
promotions-contract-name = Nombre del contrato
promotions-cost = Coste
promotions-dates = Fechas
promotions-deal-different = { $deal } por { $units } artículos distintos
promotions-deal-free =
    { $count ->
        [one] { $units } + { $count } gratis
       *[other] { $units } + { $count } gratis
    }
promotions-deal-multi = { $units } por { $value }
promotions-deal-off = { $value } de descuento
promotions-deal-over = { $deal } en compras de más de { $spend }
promotions-deal-per = { $deal } por cada { $spend }
promotions-deal-plus = { $deal }, más { $more }
promotions-deal-points =
    { $count ->
        [one] { $count } punto
       *[other] { $count } puntos
    }
promotions-deal-price = Ahora { $value }
promotions-deal-reduced = Compre { $units } y lleve { $more } más: { $deal }
promotions-deal-spend = { $deal } al gastar { $spend }
promotions-deal-step = { $deal } a partir de { $units }
promotions-deal-total = { $deal } en el total
promotions-deal-with = { $deal } al comprar { $units } de { $items }
promotions-delete = Eliminar
promotions-deleted = Promoción eliminada.
promotions-different = Descuento en artículos distintos
promotions-discount = Descuento
promotions-earn = Puntos por compra
promotions-employees = Solo empleados
promotions-end = Finalizar ahora
promotions-ended = Finalizadas
promotions-estimate = Lo que habría costado el último mes
promotions-estimate-basis =
    { $count ->
        [one] Se recalculó { $count } recibo de los últimos 30 días con y sin esta promoción. Aún no se ha guardado nada.
       *[other] Se recalcularon { $count } recibos de los últimos 30 días con y sin esta promoción. Aún no se ha guardado nada.
    }
promotions-everything = Todos los artículos
promotions-example = Ejemplo, sin otras promociones
promotions-except = Excepto
promotions-extra-cost = Descuento adicional
promotions-fees = Para cargos, como el envío
promotions-file = Editar todo como texto
promotions-file-changed = Alguien cambió las promociones mientras tanto. Si guarda de nuevo, sustituirá sus cambios.
promotions-file-saved = Promociones guardadas.
promotions-find-hint = Busque y seleccione artículos, secciones o marcas.
promotions-first-purchase = Solo la primera compra
promotions-free = Compre X y lleve Y gratis
promotions-from = Primer día
promotions-get = Cuántos son gratis
promotions-groups = Grupos de clientes
promotions-id-taken = Otra promoción ya tiene este id.
promotions-incomplete = Complete la oferta para ver un ejemplo.
promotions-limit-basket = Límite por venta
promotions-limit-customer = Límite por cliente
promotions-limit-day = Límite por día
promotions-limit-store = Límite por tienda
promotions-limits = Límites y exclusiones
promotions-line = Línea { $line }: { $problem }
promotions-minimum = Compra mínima antes de descuentos
promotions-multi = Precio por lote
promotions-must-buy = Debe comprar también
promotions-name = Nombre en el recibo
promotions-name-hint = Vacío para un nombre automático.
promotions-new = Nueva promoción
promotions-no-items = Seleccione al menos un artículo.
promotions-no-match = Ningún artículo coincide.
promotions-none = Aquí no hay promociones.
promotions-not-free = O su descuento en %
promotions-ongoing = Sin fecha de fin
promotions-only-items = Solo para estos artículos (opcional)
promotions-only-one = Escriba una sola promoción y conserve su id. Si no, use «Editar todo como texto».
promotions-or-price = O precio unitario
promotions-out-of = De cada
promotions-per-spend = Por cada
promotions-percent = Porcentaje de descuento
promotions-period = Cifras de los últimos { $days } días
promotions-points = Puntos
promotions-price = Precio de oferta
promotions-price-list = Precios especiales
promotions-promotion = Promoción
promotions-purchase = Compra mínima o cupón
promotions-receipts = Recibos
promotions-reward = Beneficio
promotions-running = En curso
promotions-sales = Ventas
promotions-sampled = Es una muestra de recibos recientes, extrapolada a los { $all }. Puede desviarse mucho si hay límites o días concretos.
promotions-saved = «{ $name }» guardada.
promotions-scheduled = Programadas
promotions-search = Buscar promociones
promotions-since = Desde el { $date }
promotions-spend = Descuento por importe
promotions-spend-over = Solo en compras de más de
promotions-steps = Descuento por cantidad
promotions-through = Hasta el { $date }
promotions-time-from = Hora de inicio
promotions-time-until = Hora de fin
promotions-toml = Definición (TOML)
promotions-toml-hint = El manual incluye un ejemplo de cada tipo.
promotions-total-amount = Importe sobre la compra
promotions-total-percent = Porcentaje sobre la compra
promotions-total-price = Precio del lote
promotions-try = Probar con el último mes
promotions-units = Cantidad
promotions-until = Último día
promotions-unusable = Revise la oferta: { $problem }.
promotions-upper-bound = Se supone que cada venta tenía el cupón, contrato, nivel o fecha exigidos. El coste real sería menor.
promotions-uptake = Parte de los recibos
promotions-variants = Todas las variantes
promotions-was-ended = Promoción finalizada.
promotions-weekdays = Solo ciertos días
promotions-when = Fechas y horas

receipts-all = Todos
receipts-copy = Copia para el cliente
receipts-customer = Cliente
receipts-draft = Abrir en su aplicación de correo
receipts-email = Correo electrónico
receipts-email-hint = Déjelo vacío para usar la dirección del cliente.
receipts-kind = Tipo
receipts-money-back = Reembolsos y anulaciones
receipts-none = No se encontraron recibos.
receipts-original = Venta original
receipts-pdf = Descargar PDF
receipts-print = Reimprimir
receipts-pruned = Aquí pueden faltar ventas de un artículo anteriores al { $day }. Busque los tickets antiguos por número, fecha, total o cliente.
receipts-receipt = Recibo
receipts-refund = Reembolso
receipts-remove-filter = Quitar filtro
receipts-sales = Ventas
receipts-same-day = Recibos de este cajero del mismo día
receipts-search = Número, importe, artículo, nombre o últimos 4 dígitos de la tarjeta
receipts-send = Enviar recibo
receipts-store-only = Solo la administración de la propia tienda puede usar su impresora y su servidor de correo.
receipts-vague = Coinciden demasiados clientes, por lo que pueden faltar recibos. Escriba más del nombre.
receipts-void = Anulación
receipts-voided = Anulado
receipts-voided-by = Este recibo se anuló con el recibo { $number }.

reports-30-days = Últimos 30 días
reports-7-days = Últimos 7 días
reports-accounting = Exportación contable
reports-add-costs = Añadir costos
reports-against = frente a { $period }
reports-amount = Importe
reports-average = Venta media
reports-bar = { $label }: { $amount }, frente a { $past }
reports-cash = Sobrantes y faltantes de caja
reports-cashier = Cajero
reports-cashiers = Cajeros
reports-counted = Contado
reports-day = Día
reports-department = Departamento
reports-departments = Departamentos
reports-difference = Diferencia
reports-drawers-note = La diferencia incluye cheques, vales y moneda extranjera. El depósito es el efectivo contado y los retiros, menos lo que queda en el cajón.
reports-recounted = Sustituido por otro arqueo
reports-starting-cash = Fondo de caja
reports-deposit = Depósito bancario
reports-discounts = Descuentos
reports-drawers = Cajones
reports-ends-early = El final no puede ser anterior al inicio.
reports-exempt = Ventas exentas
reports-expected = Esperado
reports-from = Desde
reports-gross = Ventas brutas
reports-high = Alto
reports-hour = Hora
reports-hours = Horas
reports-item = Artículo
reports-item-number = Referencia
reports-lane = Caja
reports-lane-number = Caja { $number }
reports-last-month = Mes pasado
reports-last-week = Semana pasada
reports-last-year = Año pasado
reports-liabilities = Tarjetas de regalo, puntos y cuentas
reports-loss = Prevención de pérdidas
reports-loss-note = Las tasas son por transacción. «Alto» significa tres casos o más y al menos el doble de la tasa de los demás cajeros. Es un motivo para revisar los recibos, no una prueba. Los importes sin verificar son el efectivo y los saldos, como las tarjetas regalo, entregados a cambio de envases, vales, cheques, devoluciones sin recibo y pagos que la caja no puede confirmar.
reports-margin = Margen
reports-month = Mes
reports-name = Nombre
reports-net = Ventas netas
reports-cost-corrections = El beneficio bruto total incluye correcciones de costo por entregas registradas tarde o deshechas, que no corresponden a ninguna fila.
reports-net-definition = Las ventas netas son las ventas brutas menos descuentos y devoluciones, sin impuestos, depósitos, propinas ni tarjetas de regalo vendidas.
reports-no-counts = No se contó ningún cajón en este período.
reports-no-sale = Aperturas sin venta
reports-no-sales = No hay ventas en este período.
reports-overrides = Cambios manuales
reports-payments = Pagos
reports-payments-note = Los importes incluyen impuestos y descuentan el cambio y los reembolsos. El banco recibe además las propinas, los recargos y las retiradas de efectivo.
reports-profit = Beneficio bruto
reports-promotion = Promoción
reports-quantity = Cantidad
reports-rate = Tasa
reports-rates = { $own } · tienda { $store }
reports-received = Recibido
reports-refunded = Reembolsado
reports-refunds = Reembolsos
reports-returns = Devoluciones
reports-sales = Ventas
reports-share = Proporción
reports-stock = Valor del inventario y mermas
reports-store = Tienda
reports-tax = Impuestos
reports-tax-base = Base gravada
reports-tax-by-authority = Impuestos por autoridad
reports-tax-by-rate = Impuestos por tasa
reports-tax-note = La base imponible y las ventas exentas suman las ventas netas. Las ventas con EBT y a clientes exentos están exentas.
reports-taxable = Base imponible
reports-tender = Forma de pago
reports-this-month = Este mes
reports-this-week = Esta semana
reports-this-year = Este año
reports-time = Fecha
reports-tips = Propinas
reports-to = Hasta
reports-total = Total
reports-transactions = Transacciones
reports-uncosted = El margen excluye { $amount } en ventas de artículos sin costo.
reports-unverified = Importes sin verificar
reports-voids = Anulaciones
reports-week = Semana

role-admin = Administrador
role-cashier = Cajero
role-manager = Gerente
role-publisher = Editor
role-supervisor = Supervisor
role-viewer = Lector

scan-camera = Usar la cámara
scan-code = Código o nombre
scan-counted = Contado: { $line }.
scan-find = Buscar
scan-hint = Escanee un código con la cámara o un lector, o escriba el nombre de un artículo.
scan-new-item = Nuevo artículo
scan-no-camera = La cámara no está disponible. Permítala en el navegador o escriba el código.
scan-note = Nota
scan-price = Precio
scan-reason = Motivo
scan-received = Recibido: { $line }.
scan-take-out = Retirar de existencias
scan-unknown = Ningún artículo coincide con «{ $code }».
scan-written-off = Dado de baja: { $line }.

setting-store-name = Nombre de la tienda
setting-address = Dirección
setting-tax-number = Número fiscal
setting-country = País
setting-language = Idioma
setting-time-zone = Zona horaria
setting-currency = Código de moneda
setting-day-starts-at-hour = La jornada empieza a las … horas (0–23)
setting-receipt-footer = Mensaje al pie
setting-receipt-qr = Enlace del código QR
setting-receipts-on-request = Imprimir recibos solo a petición
setting-print-redirect-after-s = Usar otra impresora tras esperar … segundos (0: nunca)
setting-mail = Servidor de correo para recibos
setting-mail-from = Dirección del remitente
setting-server = Nombre del servidor
setting-port = Puerto (0 para el estándar)
setting-security = Cifrado
setting-user = Nombre de usuario
setting-starttls = STARTTLS
setting-tls = TLS
setting-none = Ninguno
setting-tax-rounding = Redondear el impuesto
setting-line = En cada línea
setting-invoice = Una vez por recibo
setting-tax-rounding-mode = Método de redondeo
setting-half-up = Al más cercano
setting-half-even = Redondeo bancario
setting-down = Siempre hacia abajo
setting-up = Siempre hacia arriba
setting-deposits-taxed = Gravar los depósitos de envases
setting-manufacturer-coupons-reduce-tax = Los cupones del fabricante reducen el impuesto
setting-exempt-from-included = La exención también cubre los impuestos incluidos
setting-tips = Permitir propinas con tarjeta
setting-standalone-terminal = Aceptar tarjetas en un terminal independiente
setting-cash-rounding-minor = Redondear los pagos en efectivo a …
setting-disabled-tenders = Formas de pago desactivadas
setting-custom-tenders = Formas de pago propias (hasta seis)
setting-foreign-cash = Monedas extranjeras
setting-rate = Valor de una unidad en su moneda
setting-account-limit-minor = Un cliente puede deber hasta … a cuenta (vacío: sin límite)
setting-tenders = Límites por forma de pago
setting-cash = Efectivo
setting-card = Tarjeta
setting-gift-card = Tarjeta regalo
setting-store-credit = Saldo a favor
setting-voucher = Vale
setting-check = Cheque
setting-account = A cuenta
setting-points = Puntos de fidelidad
setting-ebt = EBT
setting-min-minor = Aceptar pagos a partir de …
setting-max-minor = Aceptar hasta … por venta
setting-overpay-max-minor = Dar hasta … de cambio
setting-whole = Debe cubrir todo el saldo
setting-only = Solo para estos artículos
setting-except = Excepto estos artículos
setting-step = Los clientes canjean … puntos cada vez
setting-value-minor = Esos puntos valen … (0 desactiva el pago con puntos)
setting-tiers = Ascenso automático de nivel
setting-silver-minor = Los clientes llegan a Plata tras gastar …
setting-gold-minor = Los clientes llegan a Oro tras gastar …
setting-partial-returns = Al devolver parte de un lote
setting-prorated = Reembolsar primero las unidades rebajadas
setting-keep-benefit = El cliente conserva el descuento
setting-return-periods = Plazos de devolución (rige el primero aplicable)
setting-days = Aceptar devoluciones hasta … días tras la venta
setting-return-periods-items = Solo para estos artículos
setting-goods = Artículos afectados
setting-departments = Departamentos
setting-items = Números de artículo
setting-attributes = Atributos, por ejemplo eco = sí
setting-unreceipted-returns = Devoluciones sin recibo
setting-return-max-minor = Devolver hasta … por devolución (0 las desactiva)
setting-day-max-minor = Devolver hasta … por cliente y día
setting-cash-max-minor = Pagar hasta … de una devolución en efectivo
setting-unreceipted-returns-tenders = Reembolsar como
setting-saved-discounts = Descuentos guardados
setting-saved-discounts-name = Nombre, por ejemplo Personal
setting-saved-discounts-percent = Porcentaje de descuento
setting-past-best-before = Artículos con consumo preferente vencido
setting-warn = Vender con un aviso
setting-refuse = Rechazar
setting-quantity-reasons = Pedir un motivo al cambiar una cantidad
setting-not-sold = Horarios de venta prohibida
setting-not-sold-days = Días: mon a sun, 12-25 o 2027-05-09 (vacío para todos)
setting-from = Desde, por ejemplo 22:00
setting-until = Hasta, por ejemplo 06:00
setting-embedded-codes = Códigos de barras de báscula
setting-prefix = Primeros dígitos
setting-embeds = El código contiene
setting-item-digits = Dígitos del artículo
setting-value-digits = Dígitos del valor
setting-value-check = El valor tiene su propio dígito de control
setting-price = Precio
setting-weight = Peso
setting-pounds = Peso (lb)
setting-count = Cantidad
setting-lock-after-minutes = Bloquear una caja tras … minutos sin uso (0: nunca)
setting-drawer-per-cashier = Solo el cajero asignado puede usar el cajón
setting-custom-amount-max-minor = Un importe libre de más de … requiere autorización
setting-unverified-limit-minor = Los importes sin verificar de más de … por cajero y día requieren autorización
setting-self-checkout-lanes = Números de las cajas de autopago
setting-working-days = Comprimir las ventas tras … días para ahorrar espacio
setting-history-days = Guardar en cada caja … días de historial ya respaldado (0: todo)
setting-release = Versión, o «stable» para actualizar automáticamente
setting-offline-cards = Pagos con tarjeta sin Internet
setting-sum-max-minor = Los pagos en espera pueden sumar hasta …
setting-offline = Cuando una caja está aislada
setting-risk-max-minor = Una caja puede arriesgar hasta … al día
setting-other-store-returns = Devoluciones de una tienda sin conexión
setting-coupons-need-head-office = Rechazar cupones únicos que la central no confirme
setting-rules = Reglas para cada caso
setting-manager = Preguntar a un gerente
setting-accept = Aceptar
setting-offer = Promociones limitadas
setting-customer-limit = Promociones limitadas por cliente
setting-coupon = Cupones de un solo uso
setting-stored-value = Tarjetas regalo y saldos
setting-refund = Reembolsos con recibo
setting-unreceipted-refund = Reembolsos sin recibo
setting-serial = Artículos con número de serie
setting-stock = Existencias reservadas para pedidos
setting-sale = Ventas de otra caja
setting-store-number = Número de tienda
setting-store-groups = Grupos de tiendas
setting-opening-balances-store = Tienda que importa los saldos iniciales
setting-conflicts = Cuando la central y la tienda cambian lo mismo
setting-prices = Precios
setting-promotions = Promociones
setting-settings = Ajustes
setting-taxes = Impuestos
setting-employees = Personal
setting-recalls = Retiradas
setting-head-office = Prevalece la central
setting-store = Prevalece la tienda
setting-newest = Prevalece el cambio más reciente
setting-ask = Decide un gerente

settings-add = Añadir
settings-bad-logo = Elija una imagen PNG pequeña.
settings-updates = Actualizaciones
settings-updates-about = La versión que usan las cajas
settings-chain = Central
settings-chain-about = Número de tienda, grupos y conflictos
settings-invalid = No es válido. Revise el formato y el tamaño.
settings-logo = Logotipo (PNG)
settings-loyalty = Fidelidad y cuentas
settings-loyalty-about = Puntos, niveles y límite de crédito
settings-mail = Correo electrónico
settings-mail-about = Enviar recibos por correo
settings-mail-password = La contraseña se configura en cada caja y nunca se muestra aquí.
settings-no-logo = Quitar el logotipo actual
settings-offline = Venta sin conexión
settings-offline-about = Los riesgos que acepta durante un corte
settings-payments = Pagos
settings-payments-about = Formas de pago, propinas y redondeo
settings-per-line = Uno por línea.
settings-permissions = Permisos
settings-permissions-about = Qué puede hacer cada rol
settings-preview = Vista previa del texto del recibo
settings-receipts-about = Logotipo, mensaje e impresión
settings-remove = Quitar este elemento
settings-returns = Devoluciones
settings-returns-about = Plazos y límites de reembolso
settings-row-all = Todos los artículos
settings-row-ban = { $items }: sin venta de { $from } a { $until }
settings-row-currency = 1 { $currency } vale { $rate } { $own }
settings-row-label = Los códigos que empiezan por { $prefix } contienen: { $value }
settings-row-period = { $items }: devolución en un plazo de { $days } días
settings-sample-confirm = ¿Eliminar los artículos, ofertas y clientes de ejemplo?
settings-sample-confirm-text = Se conserva todo lo que haya añadido o editado, y también los tickets anteriores. Se aplica a todas las cajas y no se puede deshacer.
settings-sample-remove = Eliminar datos de ejemplo
settings-sample-removed = Datos de ejemplo eliminados.
settings-saved = Ajustes guardados.
settings-security = Seguridad
settings-security-about = Bloqueo, cajones y límites de autorización
settings-selling = Cobro
settings-selling-about = Horarios restringidos y etiquetas de báscula
settings-store = Datos de la tienda
settings-store-about = Nombre, dirección, idioma y zona horaria
settings-tax-added = Se añade al cobrar
settings-tax-included = Incluido en los precios
settings-tax-name = Nombre
settings-tax-new = Nuevo impuesto
settings-tax-rate = Tipo (%)
settings-tax-rates = Tipos impositivos
settings-taxes-about = Tipos y redondeo

staff-active = En plantilla
staff-add = Añadir empleado
staff-added = Añadido
staff-approval-hint = Un gerente lo aprueba en una caja. El PIN nuevo también se escribe allí, nunca en un navegador.
staff-approved = Aprobado
staff-ask-add = Añadir un empleado con el rol { $role }: { $name }
staff-ask-change = Dar a { $who } el rol { $role } y el nombre { $name }
staff-ask-pin = Definir un PIN nuevo para { $who }
staff-ask-remove = Dar de baja a { $who }
staff-ask-restore = Reincorporar a { $who } con el rol { $role }
staff-audit = Registro de auditoría
staff-audit-empty = No se encontraron cambios.
staff-audit-search = Artículo o texto
staff-badge = Credencial
staff-by = Por
staff-can-accept-check = Aceptar un cheque
staff-can-accept-risk = Aceptar saldos y cupones sin conexión
staff-can-add-item = Añadir artículos
staff-can-adjust-stock = Ajustar existencias
staff-can-assign-drawer = Asignar un cajón
staff-can-bottle-return = Reembolsar envases
staff-can-cash-drop = Retirar efectivo
staff-can-change-quantity = Cambiar una cantidad
staff-can-close-day = Cerrar el día de una caja
staff-can-close-store = Cerrar el día de la tienda
staff-can-correct-drawer = Repetir el arqueo
staff-can-count-drawer = Hacer el arqueo
staff-can-count-stock = Contar existencias
staff-can-custom-amount = Vender un importe libre
staff-can-defer-card = Continuar con un pago con tarjeta sin confirmar
staff-can-edit-customer = Añadir y editar clientes
staff-can-edit-customer-terms = Cambiar niveles y condiciones
staff-can-edit-item = Editar artículos y botones
staff-can-erase-customer = Borrar un cliente
staff-can-exceed-limit = Superar el límite diario de importes sin verificar
staff-can-merge-customers = Fusionar clientes
staff-can-no-sale = Abrir el cajón sin venta
staff-can-open-day = Abrir el día
staff-can-open-drawer = Iniciar un cajón
staff-can-override-price = Modificar un precio
staff-can-override-refund-method = Reembolsar por otro medio
staff-can-override-tax = Modificar un impuesto
staff-can-pay-in = Entrada de efectivo
staff-can-pay-out = Salida de efectivo
staff-can-receive-stock = Recibir una entrega
staff-can-report-x = Ver un informe X
staff-can-report-z = Crear un informe Z
staff-can-resume = Reanudar una venta
staff-can-return = Devolución con recibo
staff-can-return-late = Devolución fuera de plazo
staff-can-return-unreceipted = Devolución sin recibo
staff-can-set-clock = Cambiar la fecha
staff-can-suspend = Poner una venta en espera
staff-can-take-over = Continuar la venta de otra caja
staff-can-training = Usar el modo de formación
staff-can-transfer-stock = Traspasar existencias
staff-can-void-line = Anular una línea
staff-can-void-receipt = Anular un recibo
staff-can-void-sale = Anular una venta
staff-cash = Gestión de caja
staff-chain-note = Estos empleados pueden iniciar sesión en todas las tiendas seleccionadas. Elija una tienda para ver su personal.
staff-declined = Rechazado
staff-devices = Dispositivos vinculados
staff-discount-limit = Descuento manual (%)
staff-employee = Empleado
staff-employees = Empleados
staff-left = De baja
staff-limits = { $role }: límites en { $currency }
staff-loss = Prevención de pérdidas
staff-no = No
staff-no-pin = Sin PIN
staff-number = Número de empleado
staff-permissions = Permisos
staff-permissions-hint = Elija el rol mínimo que puede hacer cada acción en caja sin aprobación. Un límite vacío permite cualquier importe.
staff-permissions-saved = Se guardaron los permisos.
staff-permissions-stale = Otra persona cambió los permisos. Abra de nuevo la página y repita el cambio.
staff-pin = PIN
staff-pin-in-store = Un gerente define los PIN e imprime las credenciales en la tienda. Hasta entonces, un empleado nuevo no puede iniciar sesión.
staff-pin-or-badge = PIN o credencial
staff-print-badge = Imprimir credencial
staff-returns = Devoluciones
staff-revoke = Revocar
staff-role = Rol
staff-role-hint = Cada rol puede hacer todo lo que hacen los anteriores.
staff-search = Buscar por nombre o número
staff-selling = Venta
staff-set-pin = Definir PIN
staff-sign-in = Acceso
staff-subject = Asunto
staff-unconfirmed = Sin confirmar
staff-when = Hora
staff-wrong-pin = PIN incorrecto
staff-yes = Sí

stock-add-line = Añadir a la lista
stock-all = Todos
stock-all-departments = Toda la tienda
stock-allocate = Repartir existencias
stock-already-listed = Ya en la lista: { $quantity }
stock-by = Empleado
stock-by-case = Recibir por cajas
stock-by-store = Existencias por tienda
stock-case-hint = Arriba, indique el número de cajas y el coste de una caja.
stock-case-units = Unidades por caja
stock-cause = Tipo
stock-cause-adjustment = Ajuste
stock-cause-count = Recuento
stock-cause-import = Importación
stock-cause-in = Traspaso de entrada
stock-cause-out = Traspaso de salida
stock-cause-return = Devolución
stock-cause-sale = Venta
stock-change = Cambio
stock-closing-value = Valor final
stock-cost-hint = Ahora { $cost }
stock-count = Contar
stock-count-covers = Qué contar
stock-count-everywhere = Si este artículo también está en otro lugar de la tienda, cuéntelo allí también.
stock-count-hint = Puede seguir vendiendo y contar entre varias personas. Las existencias solo cambian tras la revisión de un gerente.
stock-count-name = Nombre
stock-count-name-hint = Opcional, como «Pasillo 4»
stock-count-shelf = Un estante: solo lo que escanee
stock-count-title = Hacer un recuento
stock-counted = Contado
stock-day = Día
stock-dead = Sin ventas
stock-dead-hint = Hay existencias de estos artículos, pero no se han vendido en las últimas tres semanas.
stock-decline = Rechazar solicitud
stock-delivery = Entrega
stock-delivery-name = Proveedor o albarán
stock-delivery-note = Albarán
stock-difference = Diferencia
stock-differences = Diferencias
stock-discard = Descartar
stock-empty = Un artículo aparece aquí cuando se ha recibido o contado.
stock-expected = Previsto
stock-finished = Finalizados
stock-from = Desde
stock-in-progress = En curso
stock-in-store = Las recepciones, los recuentos y las bajas se registran en cada tienda. La central muestra los últimos datos recibidos.
stock-gone = Esta lista ya no está abierta o aún no ha llegado a esta caja.
stock-recounted = Estos artículos se han contado después, así que se mantiene lo contado.
stock-in-transit = En tránsito
stock-item = Artículo
stock-item-number = Número de artículo
stock-items-counted = Artículos contados
stock-items-in-stock = Artículos con existencias
stock-keep-counting = Seguir contando
stock-line-added = Añadido: { $line }.
stock-line-removed = Se quitó la línea.
stock-lines =
    { $count ->
        [one] { $count } línea
       *[other] { $count } líneas
    }
stock-lot = Lote
stock-low = Quedan pocos
stock-low-empty = No falta nada. Asigne un mínimo a un artículo para recibir un aviso aquí.
stock-low-tag = Bajo
stock-manager-reviews = Cada línea queda guardada. Al terminar, pida a un gerente que revise el recuento.
stock-minimum = Mínimo
stock-mode-add = Sumar
stock-mode-replace = Sustituir
stock-movements = Movimientos
stock-movements-hint = Elija un artículo para ver también sus ventas y devoluciones.
stock-negative = En negativo
stock-new-transfer = Nuevo traspaso
stock-no-lines = Escanee o busque el primer artículo.
stock-no-stores = Los traspasos requieren otra tienda de la misma central. Una tienda nueva aparece aquí en diez minutos.
stock-no-transfers = No hay traspasos abiertos.
stock-on-hand = Existencias
stock-one-currency = Estos valores abarcan las tiendas que usan { $currency }.
stock-open-item = Abrir artículo
stock-optional = Opcional
stock-other-changes = Inicial y sin seguimiento
stock-post-count = Actualizar existencias
stock-post-delivery = Añadir a existencias
stock-quantity = Cantidad
stock-reason-damaged = Dañado
stock-reason-donated = Donado
stock-reason-expired = Caducado
stock-reason-other = Otro
stock-reason-store-use = Uso interno
stock-reason-theft = Robo
stock-reason-undo = Deshecho
stock-receive = Recibir
stock-receive-hint = Escanee cada artículo e indique su cantidad y coste. Las existencias solo cambian al terminar.
stock-receive-title = Recibir una entrega
stock-received = Recibido
stock-recount = Por recontar
stock-reference = Referencia
stock-remove = Quitar { $item }
stock-replaced =
    { $count ->
        [one] Se omite { $count } artículo con un recuento más reciente.
       *[other] Se omiten { $count } artículos con un recuento más reciente.
    }
stock-request = Solicitud
stock-request-items = Solicitar artículos
stock-requested = Solicitado
stock-reserved = Reservado
stock-review = Revisar recuento
stock-review-hint = Cada artículo se compara con sus existencias en el momento de contarlo. Las ventas posteriores no causan diferencias. Elija un artículo para recontarlo.
stock-send-items = Enviar artículos
stock-send-request = Enviar solicitud
stock-sheet-discarded = Se descartó la lista. Las existencias no han cambiado.
stock-sheet-posted = Esta lista está finalizada y ya no se puede modificar.
stock-ship = Enviar
stock-shrinkage = Merma
stock-sold = Coste de ventas
stock-start = Empezar
stock-status = Estado
stock-store = Tienda
stock-supply = Días de cobertura
stock-time = Fecha
stock-to = Hasta
stock-transfer-final = Compruebe antes las cantidades. Se avisa a la otra tienda, así que este paso es definitivo.
stock-transfer-saved = Se registró el traspaso.
stock-transfers = Traspasos
stock-uncosted =
    { $count ->
        [one] Se omite { $count } línea vendida sin coste.
       *[other] Se omiten { $count } líneas vendidas sin coste.
    }
stock-uncounted = Sin contar
stock-unit-cost = Coste unitario
stock-unpublished = Creado en una tienda. Selecciónela para ver detalles.
stock-updated = Se actualizaron las existencias.
stock-value = Valor
stock-value-at-cost = Valor a coste
stock-value-on = Valor a { $day }
stock-without-cost = Sin coste
stock-write-off = Dar de baja
stock-zero =
    { $count ->
        [one] Poner también a cero { $count } artículo sin contar ({ $value })
       *[other] Poner también a cero { $count } artículos sin contar ({ $value })
    }

table-empty = No hay nada que mostrar.
table-export = Exportar CSV
table-next = Página siguiente
table-page = Página { $page }
table-previous = Página anterior
table-too-large = Esta exportación supera las { $count } filas. Elija un periodo más corto o añada un filtro.

theme-auto = Automática
theme-dark = Oscura
theme-label = Apariencia
theme-light = Clara

today-ahead = { $amount } más que el { $weekday } pasado a las { $time }
today-all-items = Todos los artículos
today-behind = { $amount } menos que el { $weekday } pasado a las { $time }
today-best-sellers = Más vendidos
today-close-hint = Cierre el día en una caja
today-complete = Cerrado y completo
today-day-report = Informe del día
today-differs = Difiere del informe Z
today-differs-note = Recibos: { $closed } al cierre, { $now } ahora
today-incomplete = Cerrado, pero puede estar incompleto
today-last-sale = la última a las { $time }
today-last-weekday = El { $weekday } pasado
today-left = { $quantity } en existencia
today-left-low = solo { $quantity } en existencia
today-matches = Coincide con el informe Z de la tienda
today-net-at = Ventas netas a las { $time }
today-not-closed = Aún sin cerrar
today-sales =
    { $count ->
        [one] { $count } venta
       *[other] { $count } ventas
    }
today-sold = Vendido: { $quantity }
today-yesterday = Ayer

undo-button = Deshacer
undo-done = Se deshizo el cambio.
