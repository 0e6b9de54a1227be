accounting-account = Compte
accounting-account-hint = Utilisé pour « { $key } ». Videz un champ pour rétablir sa valeur par défaut.
accounting-accounts = Comptes
accounting-accounts-hint = Adaptez ces comptes à votre plan comptable. Pour un seul rayon ou une seule taxe, choisissez sa ligne dans l’écriture d’une journée.
accounting-as-of = À la fin du
accounting-balanced = Débit = crédit
accounting-bottle-deposits = Consignes
accounting-cards = Paiements par carte hors ligne
accounting-closed = Clôturé
accounting-credit = Crédit
accounting-currencies = Ces magasins utilisent des devises différentes. Choisissez un magasin ou une région, ou exportez en CSV.
accounting-dates = Dates pour QuickBooks Online et Xero
accounting-debit = Débit
accounting-deposits = Acomptes
accounting-empty = Aucune écriture pour ce mois.
accounting-entries = Écritures
accounting-export = Exporter { $month }
accounting-gift-cards = Cartes cadeaux
accounting-hint = Le fichier contient une écriture équilibrée par journée clôturée. Elle ne change jamais : les tickets tardifs ont leur propre écriture.
accounting-include-open = Inclure les journées non clôturées
accounting-key = Utilisé pour
accounting-liabilities = Dettes
accounting-name-hint = QuickBooks Online identifie le compte par son nom.
accounting-next-close = Une modification s’applique à l’export du siège après la prochaine clôture du magasin.
accounting-number = Numéro
accounting-number-hint = Xero identifie le compte par son numéro.
accounting-open = Non clôturé
accounting-open-hint = Leurs écritures peuvent encore changer.
accounting-owed = Dû aux clients
accounting-points = Points de fidélité
accounting-saved = Les comptes ont été enregistrés.
accounting-store-credit = Avoirs
accounting-supplement = Complément
accounting-total = Total
accounting-xero-hint = Le nom d’un taux à 0 %. Par défaut, « Tax Exempt ».
accounting-xero-rate = Taux de taxe dans Xero

attention-all = Tout voir
attention-at-stake = En jeu
attention-corrected = Corrigé
attention-costs =
    { $count ->
        [one] Coût en hausse sur { $count } article
       *[other] Coûts en hausse sur { $count } articles
    }
attention-costs-detail = Environ { $loss } de marge en moins par mois
attention-decided = Votre décision a été enregistrée.
attention-details = Détails
attention-low =
    { $count ->
        [one] { $count } article en stock faible
       *[other] { $count } articles en stock faible
    }
attention-low-detail = Environ { $sales } de ventes par semaine
attention-no-issue = Rien à signaler
attention-none = Rien à traiter
attention-over = Excédent de { $difference } dans la caisse { $lane }
attention-reviewed = Marquer comme vu
attention-short = Il manque { $difference } dans la caisse { $lane }
attention-written-off = Passé en perte

backup-head-office = Siège
backup-help = Pour choisir la destination ou voir la clé de récupération, ouvrez Plus › Direction › Sauvegarde sur une caisse.
backup-last = Dernière sauvegarde : { $when }
backup-none = Aucune sauvegarde
backup-overdue = Le magasin n'a pas été sauvegardé depuis plus de trois jours. Sur une caisse, ouvrez Plus › Direction › Sauvegarde.
backup-title = Sauvegarde

calendar-day = { $day } { $month }
calendar-months = janvier février mars avril mai juin juillet août septembre octobre novembre décembre
calendar-short-months = janv. févr. mars avr. mai juin juil. août sept. oct. nov. déc.
calendar-weekdays = lundi mardi mercredi jeudi vendredi samedi dimanche

customers-amount = Montant
customers-bad-number = Utilisez lettres, chiffres et tirets, sans numéro de carte bancaire.
customers-balance = Solde
customers-basic = Standard
customers-birthday = Anniversaire
customers-birthday-hint = Mois et jour, par exemple 04-27.
customers-closing = Solde dû
customers-not-listed = Certains achats ou paiements, comme ceux des autres magasins, ne figurent pas ici. Le montant dû aujourd’hui est de { $owed }.
customers-consent = Consentement marketing
customers-consent-hint = Par exemple : email sms
customers-contracts = Contrats
customers-date = Date
customers-details = Informations
customers-edit = Modifier
customers-email = E-mail
customers-employee = Membre du personnel
customers-erase = Effacer le client
customers-erase-one = Effacer le client { $number }
customers-erase-warning = Les données, points et crédit de { $name } seront effacés dans tous les magasins. Les tickets ne gardent que le numéro. C’est définitif.
customers-erased = Client effacé.
customers-exempt-until = Exonéré jusqu’au
customers-exemption = Certificat d’exonération
customers-export = Exporter les données
customers-export-list = Exporter la liste des clients
customers-export-one = Exporter les données du client { $number }
customers-export-warning = Le fichier contient des données personnelles. Protégez-le et supprimez-le après usage.
customers-gift-balance = La carte finissant par { $digits } contient { $amount }.
customers-gift-card = Solde de carte cadeau
customers-gift-check = Voir le solde
customers-gift-number = Numéro de la carte
customers-gift-unknown = Aucune carte cadeau ne porte ce numéro.
customers-gold = Or
customers-groups = Groupes
customers-merge = Fusionner un doublon
customers-merge-hint = Recherchez le doublon de { $name }.
customers-merge-warning = Les achats, points et solde de { $from } passent à { $into }. Les deux cartes restent valables. C’est définitif.
customers-merged = Clients fusionnés.
customers-name = Nom
customers-new = Nouveau client
customers-no-charges = Aucune opération sur cette période.
customers-none = Aucun client trouvé.
customers-note = Note
customers-number = Numéro de client
customers-number-hint = Scannez sa carte de fidélité ou laissez vide.
customers-on-account = Peut acheter en compte
customers-opening = Solde initial
customers-owed = Dû en compte
customers-phone = Téléphone
customers-print = Imprimer
customers-purchases = Achats
customers-receipt = Ticket
customers-saved = Client enregistré.
customers-search = Nom, téléphone, e-mail ou numéro
customers-silver = Argent
customers-spent = Total dépensé
customers-statement = Relevé de compte
customers-terms = Prix et paiement
customers-tier = Niveau
customers-undo-expired = Les anciennes données ne sont plus disponibles. Modifiez le client.
customers-words-hint = Séparez les noms par des espaces.
customers-yes = Oui

error-approval = Valider à une caisse
error-approval-hint = Un responsable doit choisir Plus, puis Back-office à une caisse et saisir ce code. Cette page continuera automatiquement.
error-forbidden = Accès refusé
error-forbidden-hint = Votre rôle ne le permet pas. Adressez-vous à un responsable.
error-invalid = Cela n’a pas fonctionné
error-invalid-hint = Rien n’a été modifié.
error-question = Est-ce correct ?
error-question-hint = Rien n’a encore été enregistré.
form-save-anyway = Enregistrer quand même
error-not-found = Introuvable
error-not-found-hint = Cette page ou cette fiche n’existe pas. Vérifiez l’adresse ou relancez la recherche.
error-reconnecting = Reconnexion… Votre saisie est conservée.
error-retry = Réessayer
error-too-large = Le formulaire ou le fichier est trop volumineux. Rien n’a été modifié. Divisez-le en parties de moins de { $count } ko.
error-unavailable = Indisponible pour le moment
error-unavailable-hint = La demande n’a pas abouti. Réessayez dans un instant. Une modification envoyée deux fois ne compte qu’une fois.

form-apply = Appliquer
form-back = Retour
form-bad-amount = Saisissez un montant, par exemple { $example }.
form-bad-date = Saisissez une date, par exemple { $example }.
form-bad-integer = Saisissez un nombre entier de { $min } à { $max }.
form-bad-quantity = Saisissez une quantité, par exemple { $example }.
form-bad-text = Saisissez une ligne de { $max } caractères au plus.
form-cancel = Annuler
form-close = Fermer
form-continue = Continuer
form-required = Remplissez ce champ.
form-save = Enregistrer

items-active = Actif
items-add-variant = Ajouter une variante
items-after = Après
items-age = Âge minimum
items-all-departments = Tous les rayons
items-archive = Archiver
items-archived = Archivé
items-archived-note = L'article { $name } est archivé. Il peut être retourné, mais pas vendu.
items-ask-serial = Demander le numéro de série
items-attributes = Attributs pour les promotions
items-bad-choice = Choisissez une des options.
items-bad-percent = Saisissez un pourcentage de 0 à 100.
items-bad-pick = Scannez un article ou choisissez une suggestion.
items-bad-start = Choisissez une date dans les deux prochaines années.
items-before = Avant
items-brand = Marque
items-bulk = Modifier en masse
items-bulk-apply =
    { $count ->
        [one] Modifier { $count } article
       *[other] Modifier { $count } articles
    }
items-bulk-department = Changer de rayon
items-bulk-minimum = Définir le stock minimum
items-bulk-percent-down = Baisser les prix d'un pourcentage
items-bulk-percent-up = Augmenter les prix d'un pourcentage
items-bulk-price-down = Baisser les prix d'un montant
items-bulk-price-up = Augmenter les prix d'un montant
items-bulk-saved =
    { $count ->
        [one] { $count } article a été modifié.
       *[other] { $count } articles ont été modifiés.
    }
items-bulk-scheduled =
    { $count ->
        [one] { $count } article changera { $from }.
       *[other] { $count } articles changeront { $from }.
    }
items-bulk-set-price = Définir un prix unique
items-bulk-skipped = Articles exclus : { $count }. Les cartes cadeaux, les consignes et les prix libres, fractionnaires ou trop bas ne changent pas.
items-bulk-tax = Changer la taxe
items-by-lot = Suivre le stock par lot
items-cancel-change =
    { $count ->
        [one] Annuler pour { $count } article
       *[other] Annuler pour { $count } articles
    }
items-change = Modification
items-change-price = Modifier le prix
items-change-selected = Modifier la sélection
items-changes-from = Change { $from }
items-codes = Codes-barres
items-codes-hint = Un code-barres ou code PLU par ligne. Facultatif.
items-cost = Coût
items-cost-hint = Mis à jour par les livraisons.
items-cost-rose = Le coût est passé de { $old } à { $new } avec une livraison récente.
items-date = Date de début
items-days =
    { $count ->
        [one] { $count } jour
       *[other] { $count } jours
    }
items-department = Rayon
items-department-new = Nouveau rayon
items-department-rename = Renommer le rayon
items-departments = Rayons
items-deposit = Consigne
items-details = Détails
items-earns-less = À volume égal, cela rapporte { $amount } de moins en quatre semaines.
items-earns-more = À volume égal, cela rapporte { $amount } de plus en quatre semaines.
items-edit = Modifier l'article
items-ending = Terminaison du prix
items-ending-option = Finit par { $digits }, comme { $example }
items-export = Exporter
items-favorites = Favoris
items-fee = Frais ou service sans stock
items-floor = Prix minimum
items-from-day = dès le { $day }
items-from-tomorrow = dès demain
items-gift-card = Carte cadeau
items-history = Historique
items-import = Importer
items-import-changed = Modifiés
items-import-changes = Modifications
items-import-clears =
    { $count ->
        [one] « { $field } » sera effacé pour { $count } article.
       *[other] « { $field } » sera effacé pour { $count } articles.
    }
items-import-columns = Colonnes du fichier
items-import-confirm = Importer ces modifications
items-import-counts = Le stock du fichier est enregistré comme un comptage, qui ne peut pas être annulé.
items-import-dated = Le fichier contient des dates de début. Ignorez cette colonne ci-dessous et choisissez une date ci-dessus.
items-import-file = Fichier CSV ou Excel
items-import-first = Les { $max } premiers
items-import-hint = Utilisez un export de Lanemesh, Square, Shopify ou Lightspeed, ou un tableau avec les colonnes name, price et barcode. Rien ne change avant votre confirmation.
items-import-ignore = Ignorer
items-import-new = Nouveaux
items-import-no-counts = Le stock ne s'importe qu'immédiatement et dans un seul magasin. Ignorez la colonne de stock ci-dessous.
items-import-skipped = Lignes ignorées
items-import-stock = Stock ou coût
items-import-title = Importer des articles
items-import-too-large = Le fichier a trop de lignes. Divisez-le.
items-import-unchanged = Inchangés
items-import-unknown = Non reconnue
items-import-working = Lecture du fichier…
items-imported = Import terminé. Nouveaux : { $new }, modifiés : { $changed }.
items-item = Article
items-label-code = Code-barres de l'étiquette
items-label-learned = Enregistré. Cette étiquette vend l'article qui a le code { $code }.
items-label-price = Prix total sur l'étiquette
items-label-unclear = Ce code-barres ne contient pas clairement ce prix ou ce poids. Vérifiez-les ou essayez une étiquette d'un autre montant.
items-label-weight = Poids en kg (facultatif)
items-label-pounds = Poids en lb (facultatif)
items-labels = Étiquettes de balance
items-labels-hint = Imprimez une étiquette sur la balance, saisissez ses données et scannez-la. Faites-le pour chaque type d'étiquette, car les caisses ne liront plus que ceux-là.
items-lasts = Couverture
items-margin = Marge
items-min-stock = Stock minimum
items-min-stock-hint = À ce niveau, l'article est signalé en stock faible. Facultatif.
items-more-options = Plus d'options
items-name = Nom
items-new = Nouvel article
items-new-price = Nouveau prix
items-no-changes = Rien ne changerait.
items-no-match = Aucun article ne correspond.
items-no-rounding = Indifférente
items-none = Il n'y a pas encore d'articles. Ajoutez-en un ou importez un fichier.
items-not-returnable = Retour impossible
items-now = Maintenant
items-number = Référence
items-on-hand = En stock
items-open-price = Prix saisi en caisse
items-option = Option n° { $number }
items-option-values = Valeurs de l'option { $number }
items-options-hint = Nommez chaque option, comme Taille, et listez ses valeurs, comme S, M, L. Chaque combinaison a son prix, son code-barres et son stock.
items-over-a-year = Plus d'un an
items-pending-price = { $name } a un prix programmé que cette modification ne remplacerait pas. Annulez-le ou attendez qu’il s’applique. Pour un prix temporaire, utilisez une promotion.
items-photo = Photo
items-photo-add = Ajouter une photo
items-photo-bad = Ce fichier est inutilisable. Choisissez une photo JPEG ou PNG.
items-photo-change = Changer la photo
items-photo-remove = Retirer la photo
items-pick-date = Date
items-piece = Pièce
items-preview = Aperçu
items-price = Prix
items-price-link = { $price }, modifier le prix de { $name }
items-price-saved = Le prix de { $name } est maintenant de { $price }.
items-price-scheduled = Le prix de { $name } sera de { $price } { $from }.
items-product = Article avec variantes
items-range = { $first }–{ $last } sur { $total }
items-remove = Retirer
items-removed = Retrait effectué : { $name }.
items-restore = Rétablir
items-restored = L'article { $name } est de nouveau en vente.
items-same-price = C'est déjà le prix. Pour un prix temporaire, créez une promotion.
items-save-price = Enregistrer le prix
items-saved = Enregistré : { $name }.
items-search = Scannez ou saisissez un nom ou un code
items-select-all = Sélectionner tous les articles de la page
items-selected =
    { $count ->
        [one] { $count } article sélectionné
       *[other] { $count } articles sélectionnés
    }
items-selected-hint = Pour modifier moins d'articles, filtrez d'abord la liste.
items-sold = Ventes sur 4 semaines
items-sold-by = Unité de vente
items-sold-out = Épuisé
items-starts = Début
items-tab-all = Tous
items-tab-cost-up = Coût en hausse
items-tab-low = Stock faible
items-tab-no-cost = Sans coût
items-tab-not-selling = Sans ventes
items-tare = Tare en grammes
items-tax = Taxe
items-tile-add = Ajouter une touche
items-tile-earlier = Avancer
items-tile-first = Placer en premier
items-tile-later = Reculer
items-tiles = Touches de caisse
items-tiles-hint = Une touche vend un article d'un seul geste. Par défaut, chaque rayon affiche ses articles sans code-barres.
items-tiles-reset = Réinitialiser
items-tiles-saved = Les touches ont été enregistrées.
items-tomorrow = Demain
items-under-a-day = Moins d'un jour
items-value = Valeur
items-variants = Variantes
items-was = avant : { $value }

lanes-add = Ajouter une caisse
lanes-briefly =
    { $count ->
        [one] { $what } pendant { $count } seconde à { $from }
       *[other] { $what } pendant { $count } secondes à { $from }
    }
lanes-choose-store = Choisissez un magasin pour voir ses caisses.
lanes-cut-off = Caisse { $number } déconnectée
lanes-date = Date
lanes-days =
    { $count ->
        [one] { $count } jour
       *[other] { $count } jours
    }
lanes-details = Détails
lanes-during = de ventes pendant la coupure
lanes-fault-clock = Vérifier l’horloge
lanes-fault-disk = Problème de stockage
lanes-fault-printer = Vérifier l’imprimante
lanes-fault-stopped = Vente impossible
lanes-from-to = { $what } de { $from } à { $until }
lanes-in-store = Les caisses s’ajoutent et se retirent en magasin.
lanes-minutes = Minutes
lanes-no-internet = Pas d’Internet
lanes-no-outages = Aucune coupure sur cette période.
lanes-no-sales = Aucune vente pendant ce temps, aucune perte.
lanes-nothing-lost =
    { $count ->
        [one] { $count } vente, aucune perte.
       *[other] { $count } ventes, aucune perte.
    }
lanes-off = Éteinte
lanes-on = Allumée
lanes-outages = Coupures
lanes-release = Version { $release }
lanes-release-age =
    { $count ->
        [one] publiée il y a { $count } jour
       *[other] publiée il y a { $count } jours
    }
lanes-rolled-back = La version { $release } a échoué et a été retirée
lanes-staged = Passera à la version { $release } quand elle sera inutilisée
lanes-trial = Après une mise à jour, vous pouvez revenir à la version précédente pendant sept jours de vente. Toutes les ventes sont conservées. Chaque caisse redémarre entre deux ventes, une fois revenue à son écran de vente.
lanes-go-back = Revenir à la version { $release }
lanes-pinned = Ce magasin est réglé sur la version { $release } et ne reçoit pas les mises à jour suivantes.
lanes-resume-updates = Reprendre les mises à jour automatiques
lanes-running = Connectée
lanes-serving = Fournit cette page
lanes-since = { $what } depuis { $from }
lanes-so-far =
    { $count ->
        [one] { $count } vente reçue pour l’instant.
       *[other] { $count } ventes reçues pour l’instant.
    }
lanes-sold = Ventes entre-temps
lanes-statement = Événement
lanes-stopped = Caisse { $number } hors service
lanes-store = Magasin
lanes-timeline = Chronologie
lanes-unknown = Pas de nouvelles
lanes-unreachable = Ne répond pas
lanes-unreplicated =
    { $count ->
        [one] { $count } vente à synchroniser
       *[other] { $count } ventes à synchroniser
    }

nav-accounting = Comptabilité
nav-admin = Administration
nav-all-lanes =
    { $count ->
        [one] { $count } caisse en ligne
       *[other] { $count } caisses en ligne
    }
nav-all-stores = Tous les magasins
nav-attention = À vérifier
nav-changes = Modifications
nav-close-kiosk = Retour à la caisse
nav-customers = Clients
nav-devices = Appareils associés
nav-help = Aide
nav-items = Articles
nav-label = Menu principal
nav-lanes = Caisses
nav-language = Langue
nav-more = Plus
nav-promotions = Promotions
nav-publishing = Publications
nav-receipts = Tickets
nav-reports = Rapports
nav-scan = Scanner
nav-settings = Paramètres
nav-sign-out = Se déconnecter
nav-skip = Aller au contenu
nav-some-lanes = Caisses : { $connected } sur { $count }
nav-staff = Personnel
nav-stock = Stock
nav-stores = Magasins
nav-stores-reporting = { $connected } sur { $count } en ligne
nav-today = Aujourd’hui

promotions-amount = Montant de la remise
promotions-as-text = Modifier en texte
promotions-at-least = Quantité minimale
promotions-bad-percent = Saisissez un pourcentage de 0 à 100.
promotions-bad-until = Le dernier jour ne peut pas précéder le premier.
promotions-before-discounts = Compter le total avant remises
promotions-birthday = Jours autour de l’anniversaire
promotions-bonus = Points bonus
promotions-bundle = Offre groupée
promotions-bundle-price = Ou un prix pour l’ensemble
promotions-cap = Remise maximale
promotions-code = Code du coupon
promotions-contract-name = Nom du contrat
promotions-cost = Coût
promotions-dates = Dates
promotions-deal-different = { $deal } pour { $units } articles différents
promotions-deal-free =
    { $count ->
        [one] { $units } + { $count } offert
       *[other] { $units } + { $count } offerts
    }
promotions-deal-multi = { $units } pour { $value }
promotions-deal-off = { $value } de remise
promotions-deal-over = { $deal } au-delà de { $spend }
promotions-deal-per = { $deal } par tranche de { $spend }
promotions-deal-plus = { $deal }, plus { $more }
promotions-deal-points =
    { $count ->
        [one] { $count } point
       *[other] { $count } points
    }
promotions-deal-price = Seulement { $value }
promotions-deal-reduced = Pour { $units }, { $more } de plus : { $deal }
promotions-deal-spend = { $deal } dès { $spend }
promotions-deal-step = { $deal } dès { $units } achetés
promotions-deal-total = { $deal } sur le total
promotions-deal-with = { $deal } pour l’achat de { $units } × { $items }
promotions-delete = Supprimer
promotions-deleted = Promotion supprimée.
promotions-different = Remise sur articles différents
promotions-discount = Remise
promotions-earn = Points sur les achats
promotions-employees = Employés seulement
promotions-end = Arrêter
promotions-ended = Terminées
promotions-estimate = Ce qu’elle aurait coûté le mois dernier
promotions-estimate-basis =
    { $count ->
        [one] { $count } ticket des 30 derniers jours a été recalculé avec et sans cette promotion. Rien n’est encore enregistré.
       *[other] { $count } tickets des 30 derniers jours ont été recalculés avec et sans cette promotion. Rien n’est encore enregistré.
    }
promotions-everything = Tous les articles
promotions-example = Exemple, sans autre promotion
promotions-except = Sauf
promotions-extra-cost = Remises en plus
promotions-fees = Pour les frais, comme la livraison
promotions-file = Tout modifier en texte
promotions-file-changed = Quelqu’un a modifié les promotions entre-temps. Enregistrer à nouveau remplace ses modifications.
promotions-file-saved = Promotions enregistrées.
promotions-find-hint = Recherchez et cochez des articles, rayons ou marques.
promotions-first-purchase = Premier achat seulement
promotions-free = X achetés, Y offerts
promotions-from = Premier jour
promotions-get = Nombre offert
promotions-groups = Groupes de clients
promotions-id-taken = Une autre promotion a déjà cet id.
promotions-incomplete = Complétez l’offre pour voir un exemple.
promotions-limit-basket = Limite par vente
promotions-limit-customer = Limite par client
promotions-limit-day = Limite par jour
promotions-limit-store = Limite par magasin
promotions-limits = Limites et exclusions
promotions-line = Ligne { $line } : { $problem }
promotions-minimum = Achat minimum avant remises
promotions-multi = Prix par lot
promotions-must-buy = Pour l’achat de
promotions-name = Nom sur le ticket
promotions-name-hint = Vide pour un nom automatique.
promotions-new = Nouvelle promotion
promotions-no-items = Cochez au moins un article.
promotions-no-match = Aucun article ne correspond.
promotions-none = Aucune promotion ici.
promotions-not-free = Ou leur remise en %
promotions-ongoing = Sans date de fin
promotions-only-items = Seulement pour ces articles (facultatif)
promotions-only-one = Décrivez une seule promotion et gardez son id. Sinon, utilisez « Tout modifier en texte ».
promotions-or-price = Ou prix unitaire
promotions-out-of = Par lot de
promotions-per-spend = Par tranche de
promotions-percent = Remise en pourcentage
promotions-period = Chiffres des { $days } derniers jours
promotions-points = Points
promotions-price = Prix promotionnel
promotions-price-list = Prix spéciaux
promotions-promotion = Promotion
promotions-purchase = Achat requis ou coupon
promotions-receipts = Tickets
promotions-reward = Avantage
promotions-running = En cours
promotions-sales = Ventes
promotions-sampled = Cet échantillon de tickets récents est extrapolé aux { $all } tickets. Il est peu fiable si la promotion est limitée en nombre ou à certains jours.
promotions-saved = « { $name } » enregistrée.
promotions-scheduled = Programmées
promotions-search = Rechercher une promotion
promotions-since = À partir du { $date }
promotions-spend = Remise dès un montant
promotions-spend-over = Seulement au-delà de
promotions-steps = Remise sur quantité
promotions-through = Jusqu’au { $date }
promotions-time-from = Heure de début
promotions-time-until = Heure de fin
promotions-toml = Définition (TOML)
promotions-toml-hint = Le manuel donne un exemple de chaque type.
promotions-total-amount = Montant sur l’achat
promotions-total-percent = Pourcentage sur l’achat
promotions-total-price = Prix du lot
promotions-try = Tester sur le mois dernier
promotions-units = Quantité
promotions-until = Dernier jour
promotions-unusable = Vérifiez l’offre : { $problem }.
promotions-upper-bound = Chaque vente est supposée avoir le coupon, le contrat, le niveau ou la date requis. Le coût réel serait inférieur.
promotions-uptake = Part des tickets
promotions-variants = Toutes les variantes
promotions-was-ended = Promotion arrêtée.
promotions-weekdays = Certains jours seulement
promotions-when = Dates et heures

receipts-all = Tous
receipts-copy = Copie pour le client
receipts-customer = Client
receipts-draft = Ouvrir dans votre messagerie
receipts-email = Adresse e-mail
receipts-email-hint = Laissez vide pour utiliser l’adresse du client.
receipts-kind = Type
receipts-money-back = Remboursements et annulations
receipts-none = Aucun ticket trouvé.
receipts-original = Vente d’origine
receipts-pdf = Télécharger le PDF
receipts-print = Réimprimer
receipts-pruned = Les ventes d’un article antérieures au { $day } peuvent manquer ici. Cherchez les anciens tickets par numéro, date, total ou client.
receipts-receipt = Ticket
receipts-refund = Remboursement
receipts-remove-filter = Retirer le filtre
receipts-sales = Ventes
receipts-same-day = Tickets de ce caissier le même jour
receipts-search = Numéro, montant, article, nom ou 4 derniers chiffres de la carte
receipts-send = Envoyer le ticket
receipts-store-only = Seul le back-office du magasin peut utiliser son imprimante et son serveur de messagerie.
receipts-vague = Trop de clients correspondent, des tickets peuvent donc manquer. Précisez le nom.
receipts-void = Annulation
receipts-voided = Annulé
receipts-voided-by = Ce ticket a été annulé par le ticket { $number }.

reports-30-days = 30 derniers jours
reports-7-days = 7 derniers jours
reports-accounting = Export comptable
reports-add-costs = Ajouter les coûts
reports-against = période de référence : { $period }
reports-amount = Montant
reports-average = Panier moyen
reports-bar = { $label } : { $amount }, contre { $past }
reports-cash = Écarts de caisse
reports-cashier = Caissier
reports-cashiers = Caissiers
reports-counted = Compté
reports-day = Jour
reports-department = Rayon
reports-departments = Rayons
reports-difference = Écart
reports-drawers-note = L’écart comprend les chèques, les bons et les devises. La remise comprend les espèces comptées et les prélèvements, moins ce qui reste dans le tiroir.
reports-recounted = Remplacé par un recomptage
reports-starting-cash = Fonds de caisse
reports-deposit = Remise en banque
reports-discounts = Remises
reports-drawers = Tiroirs
reports-ends-early = La fin ne peut pas précéder le début.
reports-exempt = Ventes exonérées
reports-expected = Attendu
reports-from = Du
reports-gross = Ventes brutes
reports-high = Élevé
reports-hour = Heure
reports-hours = Heures
reports-item = Article
reports-item-number = Référence
reports-lane = Caisse
reports-lane-number = Caisse { $number }
reports-last-month = Mois dernier
reports-last-week = Semaine dernière
reports-last-year = Année dernière
reports-liabilities = Cartes cadeaux, points et comptes
reports-loss = Prévention des pertes
reports-loss-note = Les taux sont par transaction. « Élevé » signifie au moins trois cas et au moins le double du taux des autres caissiers. C’est une raison de consulter les tickets, pas une preuve. Les montants non vérifiés sont les espèces et les soldes, comme les cartes cadeaux, remis contre des consignes, des bons, des chèques, des retours sans ticket et des paiements que la caisse ne peut pas confirmer.
reports-margin = Marge
reports-month = Mois
reports-name = Nom
reports-net = Ventes nettes
reports-cost-corrections = Le bénéfice brut total comprend des corrections de coût dues à des livraisons saisies en retard ou annulées, qui ne figurent sur aucune ligne.
reports-net-definition = Les ventes nettes sont les ventes brutes moins les remises et les retours, hors taxes, consignes, pourboires et cartes cadeaux vendues.
reports-no-counts = Aucun tiroir n’a été compté sur cette période.
reports-no-sale = Ouvertures sans vente
reports-no-sales = Aucune vente sur cette période.
reports-overrides = Prix forcés
reports-payments = Paiements
reports-payments-note = Montants taxes comprises, après déduction de la monnaie rendue et des remboursements. La banque reçoit aussi les pourboires, les suppléments et les retraits d’espèces.
reports-profit = Bénéfice brut
reports-promotion = Promotion
reports-quantity = Quantité
reports-rate = Taux
reports-rates = { $own } · magasin { $store }
reports-received = Encaissé
reports-refunded = Remboursé
reports-refunds = Remboursements
reports-returns = Retours
reports-sales = Ventes
reports-share = Part
reports-stock = Valeur du stock et démarque
reports-store = Magasin
reports-tax = Taxes
reports-tax-base = Assiette
reports-tax-by-authority = Taxes par administration
reports-tax-by-rate = Taxes par taux
reports-tax-note = La base imposable et les ventes exonérées font les ventes nettes. Les ventes par EBT et aux clients exonérés sont exonérées.
reports-taxable = Base imposable
reports-tender = Moyen de paiement
reports-this-month = Ce mois-ci
reports-this-week = Cette semaine
reports-this-year = Cette année
reports-time = Date
reports-tips = Pourboires
reports-to = Au
reports-total = Total
reports-transactions = Transactions
reports-uncosted = La marge exclut { $amount } de ventes d’articles sans coût.
reports-unverified = Montants non vérifiés
reports-voids = Annulations
reports-week = Semaine

role-admin = Administrateur
role-cashier = Caissier
role-manager = Responsable
role-publisher = Éditeur
role-supervisor = Superviseur
role-viewer = Lecteur

scan-camera = Utiliser la caméra
scan-code = Code-barres ou nom
scan-counted = Compté : { $line }.
scan-find = Rechercher
scan-hint = Scannez un code-barres avec la caméra ou une douchette, ou saisissez le nom d’un article.
scan-new-item = Nouvel article
scan-no-camera = La caméra n’est pas disponible. Autorisez-la dans le navigateur ou saisissez le code.
scan-note = Note
scan-price = Prix
scan-reason = Motif
scan-received = Réceptionné : { $line }.
scan-take-out = Sortir du stock
scan-unknown = Aucun article ne correspond à « { $code } ».
scan-written-off = Passé en perte : { $line }.

setting-store-name = Nom du magasin
setting-address = Adresse
setting-tax-number = Numéro fiscal
setting-country = Pays
setting-language = Langue
setting-time-zone = Fuseau horaire
setting-currency = Code de la devise
setting-day-starts-at-hour = La journée commence à … heures (0–23)
setting-receipt-footer = Message en bas du ticket
setting-receipt-qr = Lien du code QR
setting-receipts-on-request = Imprimer les tickets sur demande
setting-print-redirect-after-s = Utiliser une autre imprimante après … secondes (0 : jamais)
setting-mail = Serveur d’envoi des tickets
setting-mail-from = Adresse de l’expéditeur
setting-server = Nom du serveur
setting-port = Port (0 pour le port standard)
setting-security = Chiffrement
setting-user = Nom d’utilisateur
setting-starttls = STARTTLS
setting-tls = TLS
setting-none = Aucun
setting-tax-rounding = Arrondir la taxe
setting-line = Sur chaque ligne
setting-invoice = Une fois par ticket
setting-tax-rounding-mode = Méthode d’arrondi
setting-half-up = Au plus proche
setting-half-even = Arrondi bancaire
setting-down = Toujours par défaut
setting-up = Toujours par excès
setting-deposits-taxed = Taxer les consignes
setting-manufacturer-coupons-reduce-tax = Les coupons fabricant réduisent la taxe
setting-exempt-from-included = L’exonération couvre aussi les taxes incluses
setting-tips = Autoriser les pourboires par carte
setting-standalone-terminal = Accepter les cartes sur un terminal autonome
setting-cash-rounding-minor = Arrondir les paiements en espèces à …
setting-disabled-tenders = Moyens de paiement désactivés
setting-custom-tenders = Vos moyens de paiement (six au plus)
setting-foreign-cash = Devises étrangères
setting-rate = Valeur d’une unité dans votre devise
setting-account-limit-minor = Un client peut devoir jusqu’à … sur son compte (vide : sans limite)
setting-tenders = Limites par moyen de paiement
setting-cash = Espèces
setting-card = Carte
setting-gift-card = Carte cadeau
setting-store-credit = Avoir
setting-voucher = Bon d’achat
setting-check = Chèque
setting-account = En compte
setting-points = Points de fidélité
setting-ebt = EBT
setting-min-minor = Accepter les paiements à partir de …
setting-max-minor = Accepter jusqu’à … par vente
setting-overpay-max-minor = Rendre jusqu’à … de monnaie
setting-whole = Doit couvrir tout le solde
setting-only = Seulement pour ces articles
setting-except = Sauf pour ces articles
setting-step = Les clients utilisent … points à la fois
setting-value-minor = Ces points valent … (0 désactive le paiement en points)
setting-tiers = Changement de niveau automatique
setting-silver-minor = Les clients passent Argent après … d’achats
setting-gold-minor = Les clients passent Or après … d’achats
setting-partial-returns = En cas de retour partiel d’un lot
setting-prorated = Rembourser d’abord les unités remisées
setting-keep-benefit = Laisser la remise au client
setting-return-periods = Délais de retour (le premier applicable l’emporte)
setting-days = Accepter les retours pendant … jours après la vente
setting-return-periods-items = Seulement pour ces articles
setting-goods = Articles concernés
setting-departments = Rayons
setting-items = Numéros d’article
setting-attributes = Attributs, par exemple bio = oui
setting-unreceipted-returns = Retours sans ticket
setting-return-max-minor = Rembourser jusqu’à … par retour (0 les désactive)
setting-day-max-minor = Rembourser jusqu’à … par client et par jour
setting-cash-max-minor = Verser jusqu’à … d’un retour en espèces
setting-unreceipted-returns-tenders = Rembourser en
setting-saved-discounts = Remises enregistrées
setting-saved-discounts-name = Nom, par exemple Personnel
setting-saved-discounts-percent = Pourcentage de remise
setting-past-best-before = Articles dont la DDM est dépassée
setting-warn = Vendre avec un avertissement
setting-refuse = Refuser
setting-quantity-reasons = Demander un motif pour changer une quantité
setting-not-sold = Horaires d’interdiction de vente
setting-not-sold-days = Jours : mon à sun, 12-25 ou 2027-05-09 (vide pour tous)
setting-from = De, par exemple 22:00
setting-until = À, par exemple 06:00
setting-embedded-codes = Codes-barres de balance
setting-prefix = Premiers chiffres
setting-embeds = Le code-barres contient
setting-item-digits = Chiffres pour l’article
setting-value-digits = Chiffres pour la valeur
setting-value-check = La valeur a sa propre clé de contrôle
setting-price = Prix
setting-weight = Poids
setting-pounds = Poids (lb)
setting-count = Quantité
setting-lock-after-minutes = Verrouiller une caisse après … minutes d’inactivité (0 : jamais)
setting-drawer-per-cashier = Seul le caissier affecté utilise le tiroir
setting-custom-amount-max-minor = Un montant libre au-delà de … demande une autorisation
setting-unverified-limit-minor = Les montants non vérifiés au-delà de … par caissier et par jour demandent une autorisation
setting-self-checkout-lanes = Numéros des caisses libre-service
setting-working-days = Compresser les ventes après … jours pour gagner de la place
setting-history-days = Garder sur chaque caisse … jours d’historique sauvegardé (0 : tout)
setting-release = Version, ou « stable » pour les mises à jour automatiques
setting-offline-cards = Paiements par carte sans Internet
setting-sum-max-minor = Les paiements en attente peuvent totaliser …
setting-offline = Quand une caisse est isolée
setting-risk-max-minor = Une caisse peut risquer jusqu’à … par jour
setting-other-store-returns = Retours d’un magasin injoignable
setting-coupons-need-head-office = Refuser les coupons uniques non confirmés par le siège
setting-rules = Règles par cas
setting-manager = Demander à un responsable
setting-accept = Accepter
setting-offer = Promotions limitées
setting-customer-limit = Promotions limitées par client
setting-coupon = Coupons à usage unique
setting-stored-value = Cartes cadeaux et avoirs
setting-refund = Remboursements avec ticket
setting-unreceipted-refund = Remboursements sans ticket
setting-serial = Articles à numéro de série
setting-stock = Stock réservé aux commandes
setting-sale = Ventes d’une autre caisse
setting-store-number = Numéro du magasin
setting-store-groups = Groupes de magasins
setting-opening-balances-store = Magasin qui importe les soldes d’ouverture
setting-conflicts = Quand le siège et le magasin modifient la même chose
setting-prices = Prix
setting-promotions = Promotions
setting-settings = Paramètres
setting-taxes = Taxes
setting-employees = Personnel
setting-recalls = Rappels
setting-head-office = Le siège l’emporte
setting-store = Le magasin l’emporte
setting-newest = La plus récente l’emporte
setting-ask = Un responsable décide

settings-add = Ajouter
settings-bad-logo = Choisissez une petite image PNG.
settings-updates = Mises à jour
settings-updates-about = La version utilisée par les caisses
settings-chain = Siège
settings-chain-about = Numéro du magasin, groupes et conflits
settings-invalid = Saisie non valide. Vérifiez son format et sa taille.
settings-logo = Logo (PNG)
settings-loyalty = Fidélité et comptes
settings-loyalty-about = Points, niveaux et plafond de crédit
settings-mail = E-mail
settings-mail-about = Envoyer les tickets par e-mail
settings-mail-password = Le mot de passe se règle sur chaque caisse et n’apparaît jamais ici.
settings-no-logo = Supprimer le logo actuel
settings-offline = Vente hors ligne
settings-offline-about = Les risques acceptés pendant une panne
settings-payments = Paiements
settings-payments-about = Moyens de paiement, pourboires et arrondi
settings-per-line = Un élément par ligne.
settings-permissions = Droits
settings-permissions-about = Ce que chaque rôle peut faire
settings-preview = Aperçu du texte du ticket
settings-receipts-about = Logo, message et impression
settings-remove = Supprimer cet élément
settings-returns = Retours
settings-returns-about = Délais et plafonds de remboursement
settings-row-all = Tous les articles
settings-row-ban = { $items } : vente interdite de { $from } à { $until }
settings-row-currency = 1 { $currency } vaut { $rate } { $own }
settings-row-label = Les codes qui commencent par { $prefix } contiennent : { $value }
settings-row-period = { $items } : retour possible pendant { $days } jours
settings-sample-confirm = Supprimer les articles, offres et clients d’exemple ?
settings-sample-confirm-text = Tout ce que vous avez ajouté ou modifié est conservé, ainsi que les tickets passés. Cela vaut pour toutes les caisses et est irréversible.
settings-sample-remove = Supprimer les exemples
settings-sample-removed = Données d’exemple supprimées.
settings-saved = Paramètres enregistrés.
settings-security = Sécurité
settings-security-about = Verrouillage, tiroirs et seuils d’autorisation
settings-selling = Encaissement
settings-selling-about = Horaires restreints et étiquettes de balance
settings-store = Informations du magasin
settings-store-about = Nom, adresse, langue et fuseau horaire
settings-tax-added = Ajoutée en caisse
settings-tax-included = Incluse dans les prix
settings-tax-name = Nom
settings-tax-new = Nouvelle taxe
settings-tax-rate = Taux (%)
settings-tax-rates = Taux de taxe
settings-taxes-about = Taux et arrondis

staff-active = En poste
staff-add = Ajouter un employé
staff-added = Ajouté
staff-approval-hint = Un responsable valide ceci sur une caisse. Un nouveau PIN s'y saisit aussi, jamais dans un navigateur.
staff-approved = Approuvé
staff-ask-add = Ajouter un employé avec le rôle { $role } : { $name }
staff-ask-change = Donner à { $who } le rôle { $role } et le nom { $name }
staff-ask-pin = Définir un nouveau PIN pour { $who }
staff-ask-remove = Retirer { $who } du personnel
staff-ask-restore = Réintégrer { $who } avec le rôle { $role }
staff-audit = Journal d'audit
staff-audit-empty = Aucune modification trouvée.
staff-audit-search = Article ou texte
staff-badge = Badge
staff-by = Par
staff-can-accept-check = Accepter un chèque
staff-can-accept-risk = Accepter soldes et coupons hors ligne
staff-can-add-item = Ajouter des articles
staff-can-adjust-stock = Ajuster le stock
staff-can-assign-drawer = Attribuer un tiroir
staff-can-bottle-return = Rembourser les consignes
staff-can-cash-drop = Faire un prélèvement
staff-can-change-quantity = Modifier une quantité
staff-can-close-day = Clôturer la journée d'une caisse
staff-can-close-store = Clôturer la journée du magasin
staff-can-correct-drawer = Recompter le tiroir
staff-can-count-drawer = Compter le tiroir
staff-can-count-stock = Compter le stock
staff-can-custom-amount = Vendre un montant libre
staff-can-defer-card = Continuer sans confirmation du paiement par carte
staff-can-edit-customer = Ajouter et modifier des clients
staff-can-edit-customer-terms = Modifier les niveaux et conditions
staff-can-edit-item = Modifier les articles et les touches
staff-can-erase-customer = Effacer un client
staff-can-exceed-limit = Dépasser le plafond quotidien des montants non vérifiés
staff-can-merge-customers = Fusionner des clients
staff-can-no-sale = Ouvrir le tiroir sans vente
staff-can-open-day = Ouvrir la journée
staff-can-open-drawer = Saisir le fond de caisse
staff-can-override-price = Forcer un prix
staff-can-override-refund-method = Rembourser par un autre moyen
staff-can-override-tax = Forcer une taxe
staff-can-pay-in = Entrée de caisse
staff-can-pay-out = Sortie de caisse
staff-can-receive-stock = Réceptionner une livraison
staff-can-report-x = Voir un rapport X
staff-can-report-z = Créer un rapport Z
staff-can-resume = Reprendre une vente
staff-can-return = Retour avec ticket
staff-can-return-late = Retour hors délai
staff-can-return-unreceipted = Retour sans ticket
staff-can-set-clock = Modifier la date
staff-can-suspend = Mettre une vente en attente
staff-can-take-over = Reprendre la vente d'une autre caisse
staff-can-training = Utiliser le mode formation
staff-can-transfer-stock = Transférer du stock
staff-can-void-line = Annuler une ligne
staff-can-void-receipt = Annuler un ticket
staff-can-void-sale = Annuler une vente
staff-cash = Gestion de caisse
staff-chain-note = Ces employés peuvent se connecter dans tous les magasins sélectionnés. Choisissez un magasin pour voir son personnel.
staff-declined = Refusé
staff-devices = Appareils associés
staff-discount-limit = Remise manuelle (%)
staff-employee = Employé
staff-employees = Employés
staff-left = Retiré
staff-limits = { $role } : plafonds en { $currency }
staff-loss = Prévention des pertes
staff-no = Non
staff-no-pin = Pas de PIN
staff-number = Numéro d'employé
staff-permissions = Autorisations
staff-permissions-hint = Choisissez le rôle minimal pour chaque action en caisse sans validation. Un plafond vide autorise tout montant.
staff-permissions-saved = Les autorisations ont été enregistrées.
staff-permissions-stale = Quelqu’un d’autre a modifié les autorisations. Rouvrez la page et refaites votre modification.
staff-pin = PIN
staff-pin-in-store = Un responsable définit les PIN et imprime les badges en magasin. Un nouvel employé ne peut pas se connecter avant.
staff-pin-or-badge = PIN ou badge
staff-print-badge = Imprimer un badge
staff-returns = Retours
staff-revoke = Révoquer
staff-role = Rôle
staff-role-hint = Chaque rôle a tous les droits des rôles précédents.
staff-search = Rechercher par nom ou numéro
staff-selling = Vente
staff-set-pin = Définir un PIN
staff-sign-in = Connexion
staff-subject = Objet
staff-unconfirmed = Non confirmé
staff-when = Heure
staff-wrong-pin = PIN incorrect
staff-yes = Oui

stock-add-line = Ajouter à la liste
stock-all = Tous
stock-all-departments = Tout le magasin
stock-allocate = Répartir le stock
stock-already-listed = Déjà sur la liste : { $quantity }
stock-by = Employé
stock-by-case = Réceptionner par colis
stock-by-store = Stock par magasin
stock-case-hint = Saisissez ci-dessus le nombre de colis et le coût d’un colis.
stock-case-units = Unités par colis
stock-cause = Type
stock-cause-adjustment = Ajustement
stock-cause-count = Inventaire
stock-cause-import = Import
stock-cause-in = Transfert entrant
stock-cause-out = Transfert sortant
stock-cause-return = Retour
stock-cause-sale = Vente
stock-change = Variation
stock-closing-value = Valeur finale
stock-cost-hint = Actuellement { $cost }
stock-count = Compter
stock-count-covers = Périmètre
stock-count-everywhere = Si cet article se trouve aussi ailleurs dans le magasin, comptez-le là aussi.
stock-count-hint = Vous pouvez continuer à vendre et compter à plusieurs. Le stock ne change qu’après la validation d’un responsable.
stock-count-name = Nom
stock-count-name-hint = Facultatif, par exemple « Allée 4 »
stock-count-shelf = Une étagère : les articles scannés
stock-count-title = Faire un inventaire
stock-counted = Compté
stock-day = Jour
stock-dead = Sans ventes
stock-dead-hint = Ces articles sont en stock, mais ne se sont pas vendus depuis trois semaines.
stock-decline = Refuser la demande
stock-delivery = Livraison
stock-delivery-name = Fournisseur ou bon de livraison
stock-delivery-note = Bon de livraison
stock-difference = Écart
stock-differences = Écarts
stock-discard = Abandonner
stock-empty = Un article apparaît ici dès qu’il a été réceptionné ou compté.
stock-expected = Attendu
stock-finished = Terminés
stock-from = Du
stock-in-progress = En cours
stock-in-store = Les réceptions, inventaires et pertes se saisissent dans chaque magasin. Le siège affiche les dernières données transmises.
stock-gone = Cette liste n’est plus ouverte ou n’est pas encore parvenue à cette caisse.
stock-recounted = Ces articles ont été comptés depuis. Le stock compté est conservé.
stock-in-transit = En transit
stock-item = Article
stock-item-number = Numéro d’article
stock-items-counted = Articles comptés
stock-items-in-stock = Articles en stock
stock-keep-counting = Continuer à compter
stock-line-added = Ajouté : { $line }.
stock-line-removed = La ligne a été retirée.
stock-lines =
    { $count ->
        [one] { $count } ligne
       *[other] { $count } lignes
    }
stock-lot = Lot
stock-low = Stock faible
stock-low-empty = Aucun stock faible. Définissez un stock minimum sur un article pour être averti ici.
stock-low-tag = Faible
stock-manager-reviews = Chaque ligne est enregistrée. À la fin, demandez à un responsable de vérifier l’inventaire.
stock-minimum = Minimum
stock-mode-add = Ajouter
stock-mode-replace = Remplacer
stock-movements = Mouvements
stock-movements-hint = Choisissez un article pour voir aussi ses ventes et ses retours.
stock-negative = Négatif
stock-new-transfer = Nouveau transfert
stock-no-lines = Scannez ou recherchez le premier article.
stock-no-stores = Les transferts nécessitent un autre magasin du même siège. Un nouveau magasin apparaît ici sous dix minutes.
stock-no-transfers = Aucun transfert en cours.
stock-on-hand = En stock
stock-one-currency = Ces valeurs couvrent les magasins en { $currency }.
stock-open-item = Ouvrir l’article
stock-optional = Facultatif
stock-other-changes = Stock initial et non suivi
stock-post-count = Mettre le stock à jour
stock-post-delivery = Ajouter au stock
stock-quantity = Quantité
stock-reason-damaged = Endommagé
stock-reason-donated = Don
stock-reason-expired = Périmé
stock-reason-other = Autre
stock-reason-store-use = Usage interne
stock-reason-theft = Vol
stock-reason-undo = Annulé
stock-receive = Réceptionner
stock-receive-hint = Scannez chaque article, puis saisissez sa quantité et son coût. Le stock ne change qu’à la fin.
stock-receive-title = Réceptionner une livraison
stock-received = Réceptions
stock-recount = À recompter
stock-reference = Référence
stock-remove = Retirer { $item }
stock-replaced =
    { $count ->
        [one] { $count } article est exclu, car il a été recompté.
       *[other] { $count } articles sont exclus, car ils ont été recomptés.
    }
stock-request = Demande
stock-request-items = Demander des articles
stock-requested = Demandé
stock-reserved = Réservé
stock-review = Vérifier l’inventaire
stock-review-hint = Chaque article est comparé à son stock au moment du comptage. Les ventes ultérieures ne créent pas d’écart. Choisissez un article pour le recompter.
stock-send-items = Envoyer des articles
stock-send-request = Envoyer la demande
stock-sheet-discarded = La liste a été abandonnée. Le stock est inchangé.
stock-sheet-posted = Cette liste est terminée et n’est plus modifiable.
stock-ship = Expédier
stock-shrinkage = Démarque
stock-sold = Coût des ventes
stock-start = Commencer
stock-status = État
stock-store = Magasin
stock-supply = Jours de stock
stock-time = Date
stock-to = Au
stock-transfer-final = Vérifiez d’abord les quantités. L’autre magasin est prévenu, cette étape est donc définitive.
stock-transfer-saved = Le transfert a été enregistré.
stock-transfers = Transferts
stock-uncosted =
    { $count ->
        [one] { $count } ligne vendue sans coût est exclue.
       *[other] { $count } lignes vendues sans coût sont exclues.
    }
stock-uncounted = Non compté
stock-unit-cost = Coût unitaire
stock-unpublished = Créé en magasin. Sélectionnez-le pour les détails.
stock-updated = Le stock a été mis à jour.
stock-value = Valeur
stock-value-at-cost = Valeur d’achat
stock-value-on = Valeur au { $day }
stock-without-cost = Sans coût
stock-write-off = Perte
stock-zero =
    { $count ->
        [one] Mettre aussi à zéro { $count } article non compté ({ $value })
       *[other] Mettre aussi à zéro { $count } articles non comptés ({ $value })
    }

table-empty = Rien à afficher.
table-export = Exporter en CSV
table-next = Page suivante
table-page = Page { $page }
table-previous = Page précédente
table-too-large = Cet export dépasse { $count } lignes. Choisissez une période plus courte ou ajoutez un filtre.

theme-auto = Automatique
theme-dark = Sombre
theme-label = Apparence
theme-light = Claire

today-ahead = { $amount } de plus que { $weekday } dernier à { $time }
today-all-items = Tous les articles
today-behind = { $amount } de moins que { $weekday } dernier à { $time }
today-best-sellers = Meilleures ventes
today-close-hint = Clôturez la journée à une caisse
today-complete = Clôturé et complet
today-day-report = Rapport du jour
today-differs = Diffère du rapport Z
today-differs-note = Tickets : { $closed } à la clôture, { $now } maintenant
today-incomplete = Clôturé, mais peut-être incomplet
today-last-sale = la dernière à { $time }
today-last-weekday = { $weekday } dernier
today-left = { $quantity } en stock
today-left-low = plus que { $quantity } en stock
today-matches = Conforme au rapport Z du magasin
today-net-at = Ventes nettes à { $time }
today-not-closed = Pas encore clôturé
today-sales =
    { $count ->
        [one] { $count } vente
       *[other] { $count } ventes
    }
today-sold = Vendu : { $quantity }
today-yesterday = Hier

undo-button = Annuler
undo-done = La modification a été annulée.
